package io.ringdaemon.kv;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.RandomAccess;

/**
 * An immutable list. A copy with a replaced element shares most of its data with the original: the
 * elements are in a tree of arrays with three levels, and a replacement copies one array per level.
 * In a ring of 1,000 instances a heartbeat copies 200 bytes instead of 4,000. Two versions can be
 * compared without reading the arrays they share.
 *
 * <p><b>Threading:</b> immutable; any thread.
 */
@SuppressWarnings("ReferenceEquality") // finds what two versions share, without reading it
public final class SharedList<E> extends AbstractList<E> implements RandomAccess {
  private static final int BITS = 4;
  private static final int WIDTH = 1 << BITS;
  private static final int MASK = WIDTH - 1;

  private final int size;
  private final Object[][][] parts;

  private SharedList(int size, Object[][][] parts) {
    this.size = size;
    this.parts = parts;
  }

  /** Creates a list of the given elements. */
  public static <E> SharedList<E> of(Collection<? extends E> elements) {
    Object[] all = elements.toArray();
    Object[][][] parts = new Object[pieces(pieces(all.length))][][];
    for (int i = 0; i < parts.length; i++) {
      parts[i] = new Object[Math.min(WIDTH, pieces(all.length) - (i << BITS))][];
      for (int j = 0; j < parts[i].length; j++) {
        int from = (i << BITS | j) << BITS;
        parts[i][j] = Arrays.copyOfRange(all, from, Math.min(all.length, from + WIDTH));
      }
    }
    return new SharedList<>(all.length, parts);
  }

  private static int pieces(int length) {
    return (length + MASK) >> BITS;
  }

  @Override
  @SuppressWarnings("unchecked") // only elements of E are ever put in
  public E get(int index) {
    return (E) element(index);
  }

  @Override
  public int size() {
    return size;
  }

  /** A plain list with the same elements, made faster than by iterating. */
  @SuppressWarnings("unchecked") // only elements of E are ever put in
  List<E> toList() {
    Object[] all = new Object[size];
    for (int at = 0; at < size; at += WIDTH) {
      Object[] piece = parts[at >> (2 * BITS)][at >> BITS & MASK];
      System.arraycopy(piece, 0, all, at, piece.length);
    }
    return (List<E>) new ArrayList<>(Arrays.asList(all));
  }

  /**
   * How many elements from {@code start} on are the same objects as the other's from {@code
   * otherStart} on. It reads none of them.
   */
  int sameFrom(int start, SharedList<E> other, int otherStart) {
    int most = Math.min(size - start, other.size - otherStart);
    int count = 0;
    while (count < most && element(start + count) == other.element(otherStart + count)) {
      count++;
    }
    return count;
  }

  private Object element(int index) {
    return parts[index >> (2 * BITS)][index >> BITS & MASK][index & MASK];
  }

  /** Returns a copy with one element replaced. */
  public SharedList<E> with(int index, E element) {
    int top = index >> (2 * BITS);
    int middle = index >> BITS & MASK;
    Object[][][] changed = parts.clone();
    changed[top] = parts[top].clone();
    changed[top][middle] = parts[top][middle].clone();
    changed[top][middle][index & MASK] = element;
    return new SharedList<>(size, changed);
  }

  /**
   * The indexes at which this list and {@code before} contain different objects, ascending. Both
   * must have the same size.
   */
  public int[] differing(SharedList<E> before) {
    int[] found = new int[1];
    int count = 0;
    for (int i = 0; i < parts.length; i++) {
      for (int j = 0; parts[i] != before.parts[i] && j < parts[i].length; j++) {
        Object[] mine = parts[i][j];
        Object[] theirs = before.parts[i][j];
        for (int k = 0; mine != theirs && k < mine.length; k++) {
          if (mine[k] != theirs[k]) {
            found = count == found.length ? Arrays.copyOf(found, count * 2) : found;
            found[count++] = (i << BITS | j) << BITS | k;
          }
        }
      }
    }
    return count == found.length ? found : Arrays.copyOf(found, count);
  }
}
