package io.ringdaemon.feature.pools.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.feature.pools.commands.ItemFile.Format;
import io.ringdaemon.pool.Pool;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A list is read as it is meant, or refused with its line and the cause. */
class ItemFileTest {
  private static final ItemFile ANY = new ItemFile(Optional.empty(), Optional.empty());

  private static ItemRows read(String text) {
    return ANY.parse("list", text.getBytes(UTF_8));
  }

  private static ItemRows read(String text, String column) {
    return new ItemFile(Optional.empty(), Optional.of(column)).parse("list", text.getBytes(UTF_8));
  }

  private static void assertRefused(String text, String... words) {
    assertThatThrownBy(() -> read(text))
        .hasMessageContainingAll(words)
        .message()
        .doesNotContain("secret");
  }

  @Test
  void linesAreReadAsPeopleSaveThem() {
    String text = "\uFEFF# cameras\r\ndoor \r\n\r\n\tback yard # the old one\rgate#2\ndoor\ntür";
    for (byte[] saved : List.of(text.getBytes(UTF_8), text.getBytes(UTF_16))) {
      assertThat(ANY.parse("list", saved).items().keySet())
          .containsExactly("door", "back yard", "gate#2", "tür");
      assertThat(ANY.parse("list", saved).notes()).isEmpty();
    }
    assertThatThrownBy(() -> ANY.parse("list", "tür".getBytes(ISO_8859_1)))
        .hasMessageContaining("UTF-8");
    assertRefused("a\nb\tc", "list, line 2", "tab");
  }

  @Test
  void aNumberSignThatMayBelongToANameIsNeverCutSilently() {
    String cameras = "Camera #1\nCamera #2\nLobby\n";
    assertRefused(cameras, "line 2", "line 1", "--format=literal");
    assertThat(read("Camera #1\nLobby #2").notes())
        .singleElement()
        .asString()
        .contains("line 1", "comment");
    var literal = new ItemFile(Optional.of(Format.LITERAL), Optional.empty());
    assertThat(literal.parse("list", cameras.getBytes(UTF_8)).items().keySet())
        .containsExactly("Camera #1", "Camera #2", "Lobby");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "52.5,13.4\n48.1,11.6",
        "Doe, Jane\nRoe, Richard",
        "eu,orders\nus,orders",
        "[::1]:554\n[::2]:554",
        "[Lobby] east\n[Lobby] west",
        "{\"camera\":1}\n{\"camera\":2}",
        "name\nid",
        "http://a/?x=1,2;y\nhttp://b/?x=1,2;y"
      })
  void linesThatOnlyResembleATableKeepTheirMeaning(String text) {
    assertThat(read(text).items().keySet()).containsExactlyElementsOf(text.lines().toList());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name,url\ndoor #1,\"a,b\"\nyard,c\n",
        "\uFEFFName;url;\r\ndoor #1;a,b;\r\n;;\r\nyard;c;\r\n",
        "url\tname\na,b\tdoor #1\nc\tyard",
        "Our cameras,\n,\n\"name\",\"url\"\n\"door #1\",\"a,b\"\nname,url\n yard , c",
        "sep=;\nname;url\ndoor #1;a,b\n# later\nyard;c",
        "[{\"name\": \"door #1\", \"url\": \"a,b\"},\n {\"url\": \"c\", \"name\": \"yard\"}]",
        "{\"cameras\": [\n{\"name\": \"door #1\", \"url\": \"a,b\"}, {\"name\": \"yard\", \"data\": \"{\\\"url\\\":\\\"c\\\"}\"}]}"
      })
  void theOtherColumnsOfATableAreItsItemsData(String text) {
    assertThat(read(text).items())
        .containsExactly(
            Map.entry("door #1", "{\"url\":\"a,b\"}"), Map.entry("yard", "{\"url\":\"c\"}"));
  }

  @Test
  void aColumnCanBeNamedAndJsonNeedsNone() {
    assertThat(read("serial,place\n007,door", "Serial").items())
        .containsExactly(Map.entry("007", "{\"place\":\"door\"}"));
    assertThat(read("{\"id\": 7, \"zoom\": 1.10}\n{\"id\": 8}", "id").items())
        .containsExactly(Map.entry("7", "{\"zoom\":1.10}"), Map.entry("8", ""));
    assertThat(read("[\n  \"door\",\n  \"yard\", 7, \"door\"\n]").items().keySet())
        .containsExactly("door", "yard", "7");
    assertThat(ANY.parse("list.csv", "name\ndoor\nyard".getBytes(UTF_8)).items().keySet())
        .containsExactly("door", "yard");
  }

  @Test
  void whatIsWrongIsRefusedWithItsLineAndWithoutAPassword() {
    assertRefused(
        "camera,stream\ncam1,rtsp://a:secret@b",
        "line 1",
        "no column \"name\"",
        "\"camera\", \"stream\"",
        "--column");
    assertRefused("name,url\ndoor,a\n\"yard\nside\",b", "line 3", "Invalid item");
    assertRefused(
        "name,url\nrtsp://a:secret@b,\"x\ny\"\n\nrtsp://a:secret@b,z",
        "line 5",
        "also the name on line 2");
    assertRefused("name,url\ndoor,a,b", "line 2", "Column 3 has no heading");
    assertRefused("name,url\ndoor,a\nyard,b\nTotal: 2", "line 4", "\"url\" is missing");
    assertRefused("name,url\n,a", "line 2", "no name");
    assertRefused("name,url\ndoor,a\nyard,\"b\n", "line 3", "quote");
    assertRefused("name,url,url\ndoor,a,b", "line 1", "same heading");
    assertRefused("name,url\ndoor," + "x".repeat(1_100), "line 2", "limit is 1024");
    assertRefused("cam1,1\n,,\ncam2,2", "line 2", "header");
    assertRefused("[\"door\",\n secret]", "line 2", "valid JSON");
    assertRefused("[\"door\",\n null]", "line 2", "text or a whole number");
    assertRefused("[{\"id\": 1}]", "no column \"name\"", "\"id\"");
    assertRefused("{\"items\": [\"a\"],\n\"more\": 1}", "line 2", "More follows");
    assertRefused(String.join("\n", Pool.numbers(10_001)), "line 10001", "up to 10,000");
  }
}
