package io.ringdaemon.gossip.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/**
 * Reads bytes as UTF-8, or in the encoding that their byte order mark names. Nothing is guessed or
 * replaced: other bytes fail with {@link NotTextException}. The mark isn't part of the text.
 */
public final class UnicodeText extends YamlUnicodeReader {
  /** Its message says what to do. */
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1;

    NotTextException() {
      super(
          "expected text in UTF-8: save it as UTF-8, or convert it with \"iconv -f ITS_ENCODING -t UTF-8\"");
    }
  }

  public UnicodeText(InputStream bytes) {
    super(bytes);
  }

  public static String of(byte[] bytes) throws IOException {
    StringWriter text = new StringWriter(bytes.length);
    try (Reader reader = new UnicodeText(new ByteArrayInputStream(bytes))) {
      reader.transferTo(text);
    }
    return text.toString();
  }

  @Override
  public int read(char[] buffer, int from, int length) throws IOException {
    try {
      int count = super.read(buffer, from, length);
      // UTF-16 without a mark can be valid UTF-8, in which every second character is NUL.
      if (CharBuffer.wrap(buffer, from, Math.max(0, count)).chars().anyMatch(c -> c == 0)) {
        throw new NotTextException();
      }
      return count;
    } catch (CharacterCodingException otherEncoding) {
      throw new NotTextException();
    }
  }
}
