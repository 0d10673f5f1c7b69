package io.ringdaemon.feature.pools.commands;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Decodes a list: UTF-8, UTF-16, or the Windows-1252 in which Excel saves plain CSV. */
final class ItemText {
  private static final Charset WINDOWS = Charset.forName("windows-1252");

  /**
   * In bytes: a character of UTF-8, so two encodings are mixed, or a whole word beyond ASCII, as in
   * the code pages of other scripts.
   */
  private static final Pattern NOT_WESTERN =
      Pattern.compile(
          "[\\xC2-\\xDF][\\x80-\\xBF]|[\\xE0-\\xEF][\\x80-\\xBF]{2}|[\\x80-\\x9F\\xA1-\\xFF]{4}");

  /** {@code text} ends before the first byte that is wrong. */
  private record Decoded(String text, boolean whole) {
    int lastLine() {
      return (int) (text + ".").lines().count();
    }
  }

  private ItemText() {}

  static String decode(byte[] bytes, ItemRows rows) {
    Charset charset = unicodeOf(bytes);
    Decoded unicode = decode(bytes, charset);
    Decoded read =
        !unicode.whole && charset.equals(StandardCharsets.UTF_8) && mayBeWestern(bytes)
            ? decode(bytes, WINDOWS)
            : unicode;
    int nul = read.text.indexOf(0);
    if (!read.whole || nul >= 0) {
      throw rows.refusal(
          (nul < 0 ? read : new Decoded(read.text.substring(0, nul), false)).lastLine(),
          "This isn't text in UTF-8, UTF-16 or Windows-1252. Save it in UTF-8, and a spreadsheet as \"CSV UTF-8\".");
    }
    if (!unicode.whole) {
      rows.note(
          "Line %d isn't UTF-8, so the list is read as Windows-1252. If letters look wrong, save it as \"CSV UTF-8\"."
              .formatted(unicode.lastLine()));
    }
    // Files that were joined have a byte order mark in the middle, too.
    return read.text.replace("\uFEFF", "");
  }

  private static Charset unicodeOf(byte[] bytes) {
    String start = HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 4));
    if (start.matches("fffe.*|..00..00")) {
      return StandardCharsets.UTF_16LE;
    }
    return start.matches("feff.*|00..00..") ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_8;
  }

  private static boolean mayBeWestern(byte[] bytes) {
    return !NOT_WESTERN.matcher(new String(bytes, StandardCharsets.ISO_8859_1)).find();
  }

  private static Decoded decode(byte[] bytes, Charset charset) {
    CharBuffer text = CharBuffer.allocate(bytes.length);
    boolean whole = !charset.newDecoder().decode(ByteBuffer.wrap(bytes), text, true).isError();
    return new Decoded(text.flip().toString(), whole);
  }
}
