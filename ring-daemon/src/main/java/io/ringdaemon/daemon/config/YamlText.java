package io.ringdaemon.daemon.config;

import java.io.FilterReader;
import java.io.IOException;
import java.io.Reader;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.scanner.Scanner;
import org.snakeyaml.engine.v2.scanner.ScannerImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.tokens.ScalarToken;
import org.snakeyaml.engine.v2.tokens.Token;

/**
 * YAML in a form that snakeyaml can read, with every character at its place.
 *
 * <p>YAML allows tabs between tokens, but snakeyaml refuses most of them, so they become spaces.
 * Tabs in a value stay, and so do tabs that indent a block, which are an error. To tell them apart,
 * a scanner reads the same text with spaces for all tabs, as far as the latest tab.
 */
public final class YamlText extends FilterReader {
  private final Scanner scanner;
  private @Nullable Token token; // the first that ends after the latest tab
  private int brackets; // open before that token
  private boolean failed; // the scanner can't go on
  private int index; // in code points, as the scanner counts
  private int lineStart; // the index of the latest line break
  private boolean lineIsBlank = true; // so far

  /** Both readers have the same text. The caller closes them. */
  public YamlText(Reader text, Reader again, LoadSettings settings) {
    super(text);
    Reader withoutTabs =
        new FilterReader(again) {
          @Override
          public int read(char[] buffer, int from, int length) throws IOException {
            int count = readBlock(in, buffer, from, length);
            for (int at = from; at < from + count; at++) {
              buffer[at] = buffer[at] == '\t' ? ' ' : buffer[at];
            }
            return count;
          }
        };
    scanner = new ScannerImpl(settings, new StreamReader(settings, withoutTabs));
  }

  /** Leaves a place free: snakeyaml needs it if the block ends in the first half of an emoji. */
  private static int readBlock(Reader text, char[] buffer, int from, int length)
      throws IOException {
    return text.read(buffer, from, length > 1 ? length - 1 : length);
  }

  @Override
  public int read(char[] buffer, int from, int length) throws IOException {
    int count = readBlock(in, buffer, from, length);
    for (int at = from; at < from + count; at++) {
      char next = buffer[at];
      if (next == '\t' && isSeparator()) {
        buffer[at] = ' ';
      }
      boolean lineEnds = next == '\n' || next == '\r';
      lineStart = lineEnds ? index : lineStart;
      lineIsBlank = lineEnds || (lineIsBlank && (next == ' ' || next == '\t'));
      index += Character.isLowSurrogate(next) ? 0 : 1;
    }
    return count;
  }

  private boolean isSeparator() {
    Token next = nextToken();
    if (next == null) {
      return !lineIsBlank || brackets > 0;
    }
    Mark start = next.getStartMark().orElseThrow();
    boolean indents = lineIsBlank && brackets == 0 && start.getIndex() - start.getColumn() <= index;
    boolean inHeader = // after | or >, whose value begins in the next line
        next instanceof ScalarToken scalar
            && (scalar.getStyle() == ScalarStyle.LITERAL || scalar.getStyle() == ScalarStyle.FOLDED)
            && start.getIndex() >= lineStart;
    return next.getTokenId() == Token.ID.StreamEnd
        || (!indents && (start.getIndex() > index || inHeader));
  }

  /** The token that contains or follows {@code index}; null after an error. */
  private @Nullable Token nextToken() {
    try {
      while (!failed && (token == null || token.getEndMark().orElseThrow().getIndex() <= index)) {
        if (token != null) {
          brackets +=
              switch (token.getTokenId()) {
                case FlowSequenceStart, FlowMappingStart -> 1;
                case FlowSequenceEnd, FlowMappingEnd -> -1;
                default -> 0;
              };
        }
        token = scanner.hasNext() ? scanner.next() : null;
        failed = token == null;
      }
    } catch (YamlEngineException leftToTheParser) {
      failed = true;
    }
    return failed ? null : token;
  }
}
