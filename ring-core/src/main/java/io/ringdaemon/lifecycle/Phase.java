package io.ringdaemon.lifecycle;

import io.ringdaemon.model.InstanceState;
import io.ringdaemon.token.Tokens;

/**
 * The phases of an instance. Each one offers only its legal next steps.
 *
 * <pre>
 *   Pending ──first contact, or alone for long enough──▶ Joining ──a period without a change of its tokens──▶ Active
 *      │ ▲                                                │  ▲ │                                               │ │
 *      │ │                                                │  └─┘ conflict: lost tokens are replaced            │ │
 *      │ └── an earlier process with its name or id is alive ◀──────────────────────────────────────────────┘ │
 *      ▼                                                  ▼                                                     │
 *    Left ◀────────── entry removed, or kept ────────── Leaving ◀──────────────────────────────────────────────┘
 * </pre>
 *
 * <p>An instance that is unhealthy when it registers is Waiting before it is Joining, unless its
 * entry is still ACTIVE. Waiting can become Leaving or Pending like Joining.
 *
 * <p>A restart takes two shortcuts. Active becomes Left when it announces one, and its entry stays
 * ACTIVE. Pending becomes Active if its tokens never left the ring.
 *
 * <p>An instance that registered alone is Pending again from when it finds its peers until their
 * ring has arrived.
 */
public sealed interface Phase {
  /** The state in its entry, or the one it would have in an entry. */
  InstanceState state();

  /** Tokens it claims; none before it has registered. */
  Tokens claimed();

  /** Whether its entry is in the ring, as far as this instance knows. */
  default boolean inRing() {
    return true;
  }

  /** Not in the ring yet. */
  record Pending() implements Phase {
    Joining registered(Tokens claimed) {
      return new Joining(claimed);
    }

    Waiting unhealthy(Tokens unsaved) {
      return new Waiting(unsaved);
    }

    Active resumed(Tokens claimed) {
      return new Active(claimed);
    }

    Left leave() {
      return new Left();
    }

    @Override
    public InstanceState state() {
      return InstanceState.PENDING;
    }

    @Override
    public Tokens claimed() {
      return Tokens.NONE;
    }

    @Override
    public boolean inRing() {
      return false;
    }
  }

  /**
   * Registered, but not healthy yet. It claims no tokens, because a JOINING instance with tokens
   * raises the quorum of their keys, and an ACTIVE one takes a replica's place.
   *
   * @param claimed none, unless its earlier entry had tokens that weren't on its disk
   */
  record Waiting(Tokens claimed) implements Phase {
    Joining passed(Tokens all) {
      return new Joining(all);
    }

    Leaving leave() {
      return new Leaving(claimed);
    }

    @Override
    public InstanceState state() {
      return InstanceState.JOINING;
    }
  }

  /** Registered with its tokens. Checks whether another instance claims the same ones. */
  record Joining(Tokens claimed) implements Phase {
    Joining conflicted(Tokens replaced) {
      return new Joining(replaced);
    }

    Active settled() {
      return new Active(claimed);
    }

    Leaving leave() {
      return new Leaving(claimed);
    }

    @Override
    public InstanceState state() {
      return InstanceState.JOINING;
    }
  }

  /** In service. */
  record Active(Tokens claimed) implements Phase {
    Active conflicted(Tokens replaced) {
      return new Active(replaced);
    }

    Left restart() {
      return new Left();
    }

    Leaving leave() {
      return new Leaving(claimed);
    }

    @Override
    public InstanceState state() {
      return InstanceState.ACTIVE;
    }
  }

  /** Leaving the ring, still with its tokens. */
  record Leaving(Tokens claimed) implements Phase {
    Leaving holding(Tokens tokens) {
      return new Leaving(tokens);
    }

    Left gone() {
      return new Left();
    }

    @Override
    public InstanceState state() {
      return InstanceState.LEAVING;
    }
  }

  /** Has left the ring. */
  record Left() implements Phase {
    @Override
    public InstanceState state() {
      return InstanceState.LEFT;
    }

    @Override
    public Tokens claimed() {
      return Tokens.NONE;
    }

    @Override
    public boolean inRing() {
      return false;
    }
  }
}
