package io.ringdaemon.internal;

import java.util.AbstractList;
import java.util.Objects;
import java.util.function.IntFunction;

/** A list whose elements are made whenever they are read, so the heap never holds all of them. */
public final class ComputedList<T> extends AbstractList<T> {
  private final int size;
  private final IntFunction<T> element;

  /** {@code element} must always give an equal result for one index. */
  public ComputedList(int size, IntFunction<T> element) {
    this.size = size;
    this.element = element;
  }

  @Override
  public T get(int index) {
    return element.apply(Objects.checkIndex(index, size));
  }

  @Override
  public int size() {
    return size;
  }
}
