package io.ringdaemon.snapshot.internal;

import io.ringdaemon.command.Command;
import io.ringdaemon.command.CommandCodec;
import io.ringdaemon.command.CommandForwarder;
import io.ringdaemon.command.Request;
import io.ringdaemon.command.Result;
import io.ringdaemon.member.LeaderCommands;
import io.ringdaemon.member.RingMember;
import io.ringdaemon.node.Courier;
import io.ringdaemon.proto.ChangeRequest;
import io.ringdaemon.proto.ChangeResult;
import io.ringdaemon.proto.SnapshotRequest;
import io.ringdaemon.proto.SnapshotResult;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.time.World;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Passes the steps of a transfer to the node that may change a table. Confined to the loop. */
public final class SnapshotPort {
  /** The data of one step. */
  public static final int MAX_SLICE = 256 << 10;

  /**
   * Each result counts as this large, so that only the last few are remembered. No earlier step is
   * ever repeated.
   */
  private static final long RESULT_MEMORY = 4 << 20;

  /** Takes the steps of transfers, as {@link SnapshotPort#submit} does. */
  public interface Steps {
    CompletionStage<Result<SnapshotResult>> submit(SnapshotRequest step);
  }

  private record Step(SnapshotRequest request) implements Command {
    @Override
    public boolean needsLeader() {
      return true;
    }
  }

  private final LeaderCommands<Step, SnapshotResult> commands;

  /**
   * Starts to answer other nodes.
   *
   * @param key that of the table
   * @param courier null if every node may change the table
   */
  public SnapshotPort(
      World world,
      RingMember member,
      String key,
      @Nullable Courier courier,
      SnapshotTable<?> table) {
    this.commands =
        member.deciderCommands(
            key + "/snapshot",
            courier,
            new Executor(table, new Transfers<>(world, table)),
            new Codec(),
            result -> RESULT_MEMORY);
  }

  /** Fails with a {@code TimeoutException} if the same step must be sent again. */
  public CompletionStage<Result<SnapshotResult>> submit(SnapshotRequest step) {
    return commands.submit(new Step(step), "", List.of(), "");
  }

  public void stop() {
    commands.stop();
  }

  private record Executor(SnapshotTable<?> table, Transfers<?> transfers)
      implements CommandForwarder.Executor<Step, SnapshotResult> {
    @Override
    public boolean runsOnAnyNode() {
      return table.hasManyWriters();
    }

    @Override
    public String version() {
      return "";
    }

    @Override
    public Optional<Instance> writer(Step command, long epoch) {
      return Optional.empty();
    }

    @Override
    public CompletionStage<Result<SnapshotResult>> execute(Request<Step> request) {
      return transfers.next(request.command().request());
    }

    @Override
    public CompletionStage<?> mergeResult(Request<Step> request, Result<SnapshotResult> result) {
      return CompletableFuture.completedFuture("");
    }
  }

  private static final class Codec extends CommandCodec<Step, SnapshotResult> {
    @Override
    protected void encode(Step command, ChangeRequest.Builder into) {
      into.setSnapshot(command.request());
    }

    @Override
    protected void encode(SnapshotResult result, ChangeResult.Builder into) {
      into.setSnapshot(result);
    }

    @Override
    protected Step command(ChangeRequest from) {
      return new Step(from.getSnapshot());
    }

    @Override
    protected SnapshotResult effect(ChangeResult from) {
      return from.getSnapshot();
    }
  }
}
