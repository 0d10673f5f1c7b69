package io.ringdaemon.vote;

import io.ringdaemon.kv.DateLimit;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.proto.VoteAnswer;
import io.ringdaemon.proto.VoteRequest;
import io.ringdaemon.text.Failures;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers for a {@link Voter}, and reports a grant only when it is on disk. Confined to the loop.
 * <b>Bounds:</b> one write at a time.
 */
final class DurableVoter {
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final World world;
  private final VoterList voters;
  private final VoteStore store;
  private @Nullable Voter voter; // null until the disk was read
  private VoteStore.@Nullable Saved onDisk;
  private boolean writing;
  private Runnable afterWrite = () -> {};
  private String problem = "is starting";
  private boolean stopped;

  DurableVoter(World world, VoterList voters, VoteStore store) {
    this.world = world;
    this.voters = voters;
    this.store = store;
    load();
  }

  private void load() {
    store
        .load()
        .whenComplete(
            (found, failure) -> {
              if (failure != null) {
                retry("can't read its last vote: " + Failures.message(failure), this::load);
                return;
              }
              VoteStore.Saved last = found.orElse(new VoteStore.Saved(0, NodeLife.UNKNOWN, voters));
              if (voters.isOneStepFrom(last.voters())) {
                voter =
                    new Voter(
                        new VoteStore.Saved(last.epoch(), last.holder(), voters), world.nanoTime());
                save(voter);
              } else {
                retry(
                    "refuses a list that differs in more than one address from its last one ("
                        + last.voters()
                        + ")",
                    this::load);
              }
            });
  }

  private void save(Voter current) {
    VoteStore.Saved state = current.state();
    writing = true;
    store
        .save(state)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                retry("can't save its vote: " + Failures.message(failure), () -> save(current));
              } else if (!state.equals(current.state())) {
                save(current);
              } else {
                writing = false;
                onDisk = state;
                problem = "";
                afterWrite.run();
              }
            });
  }

  private void retry(String why, Runnable again) {
    problem = why;
    world
        .loop()
        .after(
            RETRY,
            () -> {
              if (!stopped) {
                again.run();
              }
            });
  }

  void stop() {
    stopped = true;
  }

  void onRequest(NodeLife candidate, VoteRequest request, Consumer<VoteAnswer.Builder> reply) {
    Voter current = voter;
    String refusal = refusal(request);
    if (request.getKind() == VoteRequest.Kind.RELEASE) {
      if (current != null) {
        current.release(request.getEpoch(), candidate);
      }
    } else if (current == null || !refusal.isEmpty()) {
      reply.accept(VoteAnswer.newBuilder().setProblem(refusal));
    } else {
      boolean asks = request.getKind() == VoteRequest.Kind.ASK;
      boolean granted =
          asks
              ? current.ask(request.getEpoch(), candidate, world.nanoTime())
              : current.isFree(world.nanoTime());
      var answer =
          VoteAnswer.newBuilder()
              .setGranted(granted)
              .setHighest(current.state().epoch())
              .setPrevious(current.previous());
      if (asks && granted && !current.state().equals(onDisk)) {
        afterWrite = () -> reply.accept(answer);
        if (!writing) {
          save(current);
        }
      } else {
        reply.accept(answer);
      }
    }
  }

  private String refusal(VoteRequest request) {
    if (request.getList() != voters.hash()) {
      return "has another list of voters (" + voters + ")";
    }
    return request.getEpoch() > DateLimit.seconds(world.now())
        ? "refuses an epoch more than a day ahead of its clock"
        : problem;
  }
}
