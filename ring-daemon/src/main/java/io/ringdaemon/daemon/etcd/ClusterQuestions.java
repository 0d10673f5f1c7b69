package io.ringdaemon.daemon.etcd;

import io.ringdaemon.daemon.etcd.EtcdGuard.Opinion;
import io.ringdaemon.daemon.node.OtherDaemons;
import io.ringdaemon.gossip.mesh.Peer;
import io.ringdaemon.node.NodeLife;
import io.ringdaemon.store.etcd.ClusterTrust;
import io.ringdaemon.time.World;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Asks peers which history of etcd has their rings, and answers the same question
 * (docs/dev/formats.md, "The cluster of etcd").
 *
 * <p><b>Threading:</b> confined to the loop. <b>Bounds:</b> {@value #MAX_READS} reads at a time.
 */
final class ClusterQuestions {
  private static final String QUESTION = "etcd-history";
  private static final String ANSWER = "etcd-history-answer";
  private static final long NEVER = -1;
  private static final long FAILED = -1; // in place of a revision
  private static final int MAX_READS = 64;

  /** At each check of a guard that needs its peers. */
  private static final int MAX_ASKED = 8;

  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** An answer repeats it. {@code keys}: of the asker's rings in that etcd. */
  private record Question(long askedAt, long cluster, long revision, List<String> keys) {
    static Question parse(List<String> words) {
      return new Question(
          Long.parseLong(words.get(0)),
          Long.parseLong(words.get(1)),
          Long.parseLong(words.get(2)),
          OtherDaemons.split(words.get(3)));
    }

    String words() {
      return askedAt + " " + cluster + " " + revision + " " + OtherDaemons.joined(keys);
    }
  }

  private final World world;
  private final OtherDaemons others;
  private final Collection<EtcdGuard> guards;
  private final Map<EtcdGuard, OtherDaemons.Turns> turns = new HashMap<>();
  private int reads;

  ClusterQuestions(World world, OtherDaemons others, Collection<EtcdGuard> guards) {
    this.world = world;
    this.others = others;
    this.guards = guards;
    others.receive(QUESTION, (from, words) -> answer(from, Question.parse(words)));
    others.receive(ANSWER, this::onAnswer);
  }

  /** Must follow each check of the guard. A former cluster is watched for ever, but slowly. */
  void ask(EtcdGuard guard) {
    ClusterTrust.Ids ids = guard.trust().ids();
    if (guard.needsPeers()) {
      ask(guard, ids.own(), MAX_ASKED);
    } else if (ids.former() != ClusterTrust.NONE) {
      ask(guard, ids.former(), 1);
    }
  }

  private void ask(EtcdGuard guard, long cluster, int count) {
    long now = world.nanoTime();
    var question = new Question(now, cluster, guard.trust().revision(), List.copyOf(guard.keys()));
    var order = turns.computeIfAbsent(guard, any -> new OtherDaemons.Turns());
    for (Peer peer : order.next(others.running(), now, count, PAUSE)) {
      others.send(peer.id(), QUESTION, question.words());
    }
  }

  private Stream<EtcdGuard> guardsOf(Question question) {
    return guards.stream().filter(it -> !Collections.disjoint(it.keys(), question.keys));
  }

  private void answer(NodeLife to, Question question) {
    long silence = silenceOf(guardsOf(question), question.cluster);
    Optional<EtcdGuard> using =
        guardsOf(question)
            .filter(it -> it.trust().ids().own() != ClusterTrust.NONE && !it.hasLostHistory())
            .filter(it ->
                question.cluster == ClusterTrust.NONE || question.cluster == it.trust().ids().own())
            .findFirst();
    if (using.isEmpty()) {
      others.send(to, ANSWER, question.words(), silence, ClusterTrust.NONE, 0, 0);
    } else if (reads < MAX_READS) {
      reads++;
      EtcdGuard guard = using.get();
      long cluster = guard.trust().ids().own();
      var _ =
          guard
              .readRevision()
              .exceptionally(failure -> FAILED)
              .thenAcceptAsync(
                  read -> {
                    reads--;
                    long revision = guard.trust().ids().own() == cluster ? read : FAILED;
                    others.send(
                        to,
                        ANSWER,
                        question.words(),
                        silence,
                        cluster,
                        revision,
                        guard.move().at());
                  },
                  world.loop());
    }
  }

  private static long silenceOf(Stream<EtcdGuard> stores, long cluster) {
    return stores
        .flatMap(it -> it.trust().silenceOf(cluster).stream())
        .mapToLong(Duration::toMillis)
        .min()
        .orElse(NEVER);
  }

  private void onAnswer(NodeLife from, List<String> words) {
    Question question = Question.parse(words);
    long silence = Long.parseLong(words.get(4));
    var seen = new ClusterTrust.Header(Long.parseLong(words.get(5)), Long.parseLong(words.get(6)));
    long movedAt = Long.parseLong(words.get(7));
    boolean disagrees = seen.cluster() != ClusterTrust.NONE && seen.revision() >= question.revision;
    Opinion otherwise = seen.revision() == FAILED ? Opinion.UNKNOWN : Opinion.AGREES;
    for (EtcdGuard guard : guardsOf(question).toList()) {
      noteSilence(guard, question.cluster, silence);
      if (guard.needsPeers() && question.cluster == guard.trust().ids().own()) {
        guard.onOpinion(from.name(), question.askedAt, disagrees ? Opinion.DISAGREES : otherwise);
        if (disagrees && !guard.trust().hasOwnHistory()) {
          guard.followPeer(seen, movedAt);
        }
      }
    }
  }

  private static void noteSilence(EtcdGuard guard, long cluster, long millis) {
    if (millis >= 0) {
      guard.trust().onAnswerAtPeer(cluster, Duration.ofMillis(Math.min(millis, Integer.MAX_VALUE)));
    }
  }
}
