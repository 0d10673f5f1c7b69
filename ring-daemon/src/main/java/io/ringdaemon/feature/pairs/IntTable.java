package io.ringdaemon.feature.pairs;

import io.ringdaemon.kv.MalformedValueException;
import java.util.Arrays;

/** Rows of numbers in one array. <b>Bounds:</b> the given memory. */
final class IntTable {
  private final int columns;
  private final long mostBytes;
  private int[] numbers;
  private int rows;

  IntTable(int columns, long mostBytes) {
    this.columns = columns;
    this.mostBytes = mostBytes;
    this.numbers = new int[columns * 16];
  }

  /** Adds a row of zeros and returns its index. */
  int add() {
    int needed = (rows + 1) * columns;
    if (needed > numbers.length) {
      if (12L * numbers.length > mostBytes) { // the array and one twice as long
        throw new MalformedValueException("too many fields for a request of this size");
      }
      numbers = Arrays.copyOf(numbers, 2 * numbers.length);
    }
    return rows++;
  }

  int rows() {
    return rows;
  }

  int get(int row, int column) {
    return numbers[row * columns + column];
  }

  void set(int row, int column, int number) {
    numbers[row * columns + column] = number;
  }
}
