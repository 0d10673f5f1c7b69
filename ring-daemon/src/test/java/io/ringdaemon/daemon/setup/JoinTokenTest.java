package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.console.CommandFailure;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JoinTokenTest {
  private final JoinToken token =
      JoinToken.create(List.of("10.0.0.5:7946", "10.0.0.6:7946", "[fd00::7]:7946"), true);
  private final String text = token.text();

  private String fields() {
    String body = text.substring(JoinToken.PREFIX.length(), text.length() - 8);
    return new String(Base64.getUrlDecoder().decode(body), US_ASCII);
  }

  @Test
  void isReadBackAlsoWithFieldsOfLaterVersions() {
    assertThat(JoinToken.parse(text)).isEqualTo(token);
    assertThat(JoinToken.parse(JoinToken.wrap(fields() + " later=1"))).isEqualTo(token);
  }

  @Test
  void everyCutAndEveryChangedCharacterIsNoticed() {
    for (int i = JoinToken.PREFIX.length(); i < text.length(); i++) {
      String cut = text.substring(0, i);
      String changed = cut + (text.charAt(i) == 'a' ? 'b' : 'a') + text.substring(i + 1);
      assertThatThrownBy(() -> JoinToken.parse(cut)).hasMessageContaining("cut or damaged");
      assertThatThrownBy(() -> JoinToken.parse(changed)).hasMessageContaining("cut or damaged");
    }
  }

  @Test
  void cannotAddLinesToAFile() {
    for (String field : List.of("label=", "key=", "operator=", "worker=", "seeds=", "voters=")) {
      String forged = JoinToken.wrap(fields().replace(field, field + "\n"));
      assertThatThrownBy(() -> JoinToken.parse(forged)).isInstanceOf(CommandFailure.class);
    }
  }

  @Test
  void showsNoSecretByAccident() {
    assertThat(token.toString())
        .doesNotContain(
            token.secrets().key(), token.secrets().operator(), token.secrets().worker());
  }

  @Test
  void addedSeedsTakeThePlaceOfOthersIfThereAreTooMany() {
    List<String> many = IntStream.range(0, 20).mapToObj(i -> "h" + i).toList();

    assertThat(token.withSeeds(many).withSeedsIncluding(List.of("h19", "voter", "self")).seeds())
        .hasSize(20)
        .startsWith("h0", "h1")
        .endsWith("h16", "h19", "voter", "self");
  }
}
