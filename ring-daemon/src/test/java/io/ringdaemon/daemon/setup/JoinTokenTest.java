package io.ringdaemon.daemon.setup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.daemon.config.StoreSpec;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.setup.ClusterStore.Access;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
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

  private static JoinToken inStore(String certificate) {
    StoreSpec address = StoreSpec.parse("etcd://a:2379,[fd00::1]:2379").orElseThrow();
    Map<Access, String> access =
        Map.of(Access.USER, "a\"\nb: c", Access.PASSWORD, "pass wörd=%+", Access.CA, certificate);
    return JoinToken.create(ClusterStore.at(address, "blue/").with(address, access), false);
  }

  @Test
  void carriesAStoreInLinesThatFitATerminal() {
    assertThat(inStore("").text().lines()).hasSize(1);
    for (int length = 0; length <= ClusterStore.MAX_LENGTH; length += 97) {
      JoinToken stored = inStore("+".repeat(length));
      assertThat(JoinToken.parse(stored.text())).isEqualTo(stored);
      assertThat(stored.text().lines()).allMatch(line -> line.length() <= JoinToken.MAX_LENGTH);
    }
  }

  @Test
  void aMissingLineIsNoticed() {
    List<String> lines = inStore("x".repeat(6000)).text().lines().toList();

    assertThatThrownBy(() -> JoinToken.parse(lines.get(0) + "\n" + lines.get(2)))
        .hasMessageContaining("it has 3 lines");
    assertThatThrownBy(() -> JoinToken.parse(lines.get(1))).hasMessageContaining("damaged");
  }

  @Test
  void aStoreShowsNoSecretAndAddsNoOption() {
    JoinToken stored = inStore("");

    assertThat(stored.toString()).doesNotContain("pass w");
    assertThat(stored.store().orElseThrow().configuration(Path.of("/dir")))
        .noneMatch(line -> line.contains("\n") || line.contains("pass w"));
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
