package io.ringdaemon.pool;

/**
 * How far an item is suspected of crashing its workers. {@link History#suspicion} stores a level,
 * which also ranks the items of one stage. {@link Setbacks} has the steps between the stages.
 */
enum Suspicion {
  NONE(0),
  /**
   * It was present at a crash. Each adds one to the level, or two if it follows a start at once.
   */
  SUSPECT(1),
  /** It was present at so many that a search is under way: five, or three that came at once. */
  SEARCHED(5),
  /** The search has found it. */
  BLAMED(50);

  private final int firstLevel;

  Suspicion(int firstLevel) {
    this.firstLevel = firstLevel;
  }

  static Suspicion of(int level) {
    if (level >= SEARCHED.firstLevel) {
      return level >= BLAMED.firstLevel ? BLAMED : SEARCHED;
    }
    return level >= SUSPECT.firstLevel ? SUSPECT : NONE;
  }

  int firstLevel() {
    return firstLevel;
  }

  boolean hasReached(Suspicion stage) {
    return firstLevel >= stage.firstLevel;
  }
}
