package io.ringdaemon.feature.pools.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringdaemon.feature.pools.commands.ItemFile.Format;
import io.ringdaemon.pool.Pool;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A list is read as it is meant, or refused with its line and the cause. */
class ItemFileTest {
  private static final Set<String> LISTED = Set.of("lobby", "roof");
  private static final ItemFile ANY =
      new ItemFile(Optional.empty(), Optional.empty(), () -> LISTED);

  private static ItemRows read(String text) {
    return ANY.parse("list", text.getBytes(UTF_8));
  }

  private static ItemRows read(String text, String column) {
    return new ItemFile(Optional.empty(), Optional.of(column), () -> LISTED)
        .parse("list", text.getBytes(UTF_8));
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
    for (byte[] saved :
        List.of(
            text.getBytes(UTF_8),
            text.getBytes(UTF_16),
            text.getBytes(Charset.forName("UTF-32LE")),
            text.getBytes(UTF_16LE))) {
      assertThat(ANY.parse("list", saved).items().keySet())
          .containsExactly("door", "back yard", "gate#2", "tür");
      assertThat(ANY.parse("list", saved).notes()).isEmpty();
    }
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
    var literal = new ItemFile(Optional.of(Format.LITERAL), Optional.empty(), () -> LISTED);
    assertThat(literal.parse("list", cameras.getBytes(UTF_8)).items().keySet())
        .containsExactly("Camera #1", "Camera #2", "Lobby");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[::1]:554\n[::2]:554",
        "[Lobby] east\n[Lobby] west",
        "{\"camera\":1}\n{\"camera\":2}",
        "name\nid",
        "a;b\nyard\ngate",
        "error\nwarning",
        "Error handling team\nPayments",
        "fe80::1\nfe80::",
        "cn=a\ncn=b",
        "-rf\n--",
        "<b>x</b>\n{\"a\":1}\ndoor",
        "<a@b.org>\n<c@d.org>",
        "{8f14e45f}\n{8f14e460}",
        "Front  door\nyard",
        "Building A: door\nBuilding B: door",
        "*.a.org\n*.b.org"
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
        "sep=|\r\nName|url\r\ndoor #1|a,b\r\nyard|c\r\n",
        "name|url\ndoor #1|a,b\nyard|c",
        "{\"name\":\"door #1\",\"url\":\"a,b\"}\n{\"name\":\"yard\",\"url\":\"c\"}",
        "# ours\n// all\n{\"name\":\"door #1\",\"url\":\"a,b\"}\n{\"name\":\"yard\",\"url\":\"c\"}",
        "sep=;\nname;url\ndoor #1;a,b\n# later\nyard;c",
        "[{\"name\": \"door #1\", \"url\": \"a,b\"},\n {\"url\": \"c\", \"name\": \"yard\"}]",
        "{\"cameras\": [\n{\"name\": \"door #1\", \"url\": \"a,b\"}, {\"name\": \"yard\", \"data\": \"{\\\"url\\\":\\\"c\\\"}\"}]}"
      })
  void theOtherColumnsOfATableAreItsItemsData(String text) {
    assertThat(read(text).items())
        .containsExactly(
            Map.entry("door #1", "{\"url\":\"a,b\"}"), Map.entry("yard", "{\"url\":\"c\"}"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "door,1,secret\nyard,2,secret",
        "door,admin,secret",
        "door;1;secret\nyard;2;secret",
        "door|admin|secret\nyard|root|secret",
        "Cameras\ndoor;1;secret",
        "door\nyard\ngate,1,secret",
        "# our cameras, all of them\ndoor,1,secret",
        "52.5,13.4\n48.1,11.6",
        "Doe, Jane\nRoe, Richard",
        "eu,device\nus,device",
        "http://a/?x=1,2;y\nhttp://b/?x=1,2;y"
      })
  void linesWithColumnsAndNoHeaderNeedTheirFormat(String text) {
    List<String> names = text.lines().filter(line -> !line.startsWith("#")).toList();
    for (Set<String> pool : List.of(Set.<String>of(), LISTED, Set.copyOf(names))) {
      var guessing = new ItemFile(Optional.empty(), Optional.empty(), () -> pool);
      assertThatThrownBy(() -> guessing.parse("list", text.getBytes(UTF_8)))
          .hasMessageContainingAll("list, line ", "without a header", "--format=lines")
          .hasMessageNotContaining("secret");
    }
    var lines = new ItemFile(Optional.of(Format.LINES), Optional.empty(), () -> LISTED);
    assertThat(lines.parse("list", text.getBytes(UTF_8)).items().keySet())
        .containsExactlyElementsOf(names);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "site,name,ip\nn,door,1\n#n,roof,2\ns,yard,3",
        "name,ip\r\ndoor,1\r\n  # roof,2\r\nyard,3\r\n",
        "name;ip\rdoor;1\r#roof;2;too;many\ryard;3",
        "ip\tname\n1\tdoor\n#2\troof\n3\tyard",
        "ip|name\n1|door\n#2|roof\n3|yard",
        "sep=:\nip:name\n#2:roof\n1:door\n3:yard",
        "\"name\"\n\"door\"\n#\"roof\"\n\"yard\"",
        "name,ip\ndoor,1\n# see, \"this\" note\nyard,3",
        "name,ip\ndoor,1\n#roof,\"not closed\n\"yard\",3",
        "name,note\ndoor,1\n#roof,\"two\nlines,2\"\nyard,3",
        "name,ip\ndoor,1\n#door,2\nyard,3",
        "#name,ip\ndoor,1\n#roof,2\nyard,3",
        "# site, name, ip\nn, door, 1\n# n, roof, 2\ns, yard, 3",
        "#\"name\";\"ip\"\n\"door\";1\n#\"roof\";2\n\"yard\";3",
        "#,name\n1,door\n#2,roof\n3,yard",
        "#name|ip\ndoor|1\n#roof|2\nyard|3"
      })
  void aRowThatBeginsWithANumberSignIsLeftOutAndCounted(String text) {
    ItemRows rows = read(text);
    assertThat(rows.items()).containsOnlyKeys("door", "yard");
    assertThat(rows.notes()).singleElement().asString().contains("1 row begins with #", "line 3.");
  }

  @Test
  void commentsHideNeitherTheHeaderNorTheLinesOfOtherRows() {
    String preface = "# Columns: site; name; ip\n".repeat(12);
    for (String header : List.of("name,ip\n", "#name,ip\n")) {
      ItemRows rows = read(preface + header + "door,1\n" + "#roof,2\n".repeat(30_000) + "yard,3");
      assertThat(rows.items())
          .isEqualTo(Map.of("door", "{\"ip\":\"1\"}", "yard", "{\"ip\":\"3\"}"));
      assertThat(rows.notes()).singleElement().asString().contains("30012 rows", "line 1.");
    }
    assertRefused("name,ip\n#a,\"1\n2\"\n# b\ndoor,1,2\nyard,3", "line 5", "no heading");
    assertRefused("# name, then url\ncamera,stream\ncam1,x", "line 2", "no column");
    assertThat(read("#id,ip\n7,1", "id").items()).containsOnlyKeys("7");
    assertThat(read("#id,ip\n7,1", "#id").items()).containsOnlyKeys("7");
    assertThat(read("# by site, name, ip\ndoor\nyard").items()).containsOnlyKeys("door", "yard");
  }

  @Test
  void aNumberSignWithinQuotesOrInALaterColumnBeginsNoComment() {
    assertThat(read("name,note\n\"#1\",\"a\n#b\"\ndoor,#fff").items())
        .isEqualTo(Map.of("#1", "{\"note\":\"a\\n#b\"}", "door", "{\"note\":\"#fff\"}"));
    assertThat(read("site\tname\n\t#1").items()).containsOnlyKeys("#1");
  }

  @Test
  void noEncodingIsGuessed() {
    assertThatThrownBy(() -> ANY.parse("list", "door\nyard".getBytes(UTF_16LE)))
        .hasMessageContainingAll("line 1", "CSV UTF-8");
    for (byte[] other :
        List.of(
            "Hof\r\nGröße €".getBytes(Charset.forName("windows-1252")),
            "name\nŁódź".getBytes(Charset.forName("windows-1250")),
            "a\n東京".getBytes(Charset.forName("Shift_JIS")),
            Arrays.copyOf("a\ntü".getBytes(UTF_8), 4), // cut off within a character
            "a\nдверь".getBytes(Charset.forName("windows-1251")),
            "tÃ¼r\ntür".getBytes(ISO_8859_1), // UTF-8, and then Windows-1252
            "a\nPK\0\0".getBytes(UTF_8))) {
      assertThatThrownBy(() -> ANY.parse("list", other))
          .hasMessageContainingAll("line 2", "CSV UTF-8");
    }
  }

  @Test
  void otherFormatsAreRefusedUnlessTheFormatIsGiven() {
    var literal = new ItemFile(Optional.of(Format.LITERAL), Optional.empty(), () -> LISTED);
    Map.of(
            "HTML or XML",
                List.of(
                    "<html>\n<body>\n<h1>502</h1>\n</body>\n</html>",
                    "<h1>Oops</h1>\nTry again",
                    "<?xml version=\"1.0\"?>\n<a/>",
                    "<cameras>\n<camera key=\"secret\"/>\n</cameras>",
                    "<Error><Code>Denied</Code></Error>"),
            "YAML",
                List.of(
                    "- door\n- yard",
                    "- door",
                    "Cameras:\n  - name: door\n    key: secret",
                    "---\ndoor",
                    "door: 554\nyard: 555",
                    "cameras: [door, yard]"),
            "a table for people",
                List.of(
                    " name \n------\n door\n(1 row)",
                    " name | key\n------+-----\n door | secret",
                    "name\ndoor\n(1 row)",
                    "-[ RECORD 1 ]\nname | door",
                    "┌──────┐\n│ door │\n└──────┘",
                    "| name |\n|:---|\n| door |",
                    "NAME   STATUS\ndoor   Ready",
                    "door   Ready   12d",
                    "NAME STATUS\ndoor Ready"),
            "a table without a header", List.of("door|554|secret\nyard|555|secret"),
            "an error message",
                List.of(
                    "Unauthorized",
                    "404 page not found",
                    "error code: 502",
                    "Error from server (Forbidden): no",
                    "curl: (22) 502",
                    "bash: list: command not found",
                    "Traceback (most recent call last):\nValueError"),
            "an HTTP response", List.of("HTTP/2 502\nserver: a"),
            "a missing value", List.of("null", "undefined\nundefined"),
            "among other text",
                List.of(
                    "```json\n[\"door\"]\n```", "Fetching\n{\"id\":\"door\",\"key\":\"secret\"}"),
            "values of a program",
                List.of(
                    "\"door\"\n\"yard\"",
                    "{'id': 'door', 'key': 'secret'}",
                    "('door',)\n('yard',)"),
            "settings", List.of("[cameras]\ndoor = 1\nyard = 2", "DB_HOST=a\nDB_KEY=secret"))
        .forEach((format, texts) ->
            texts.forEach(text -> {
              assertRefused(text, "list, line ", format, "--format=lines");
              assertThat(literal.parse("list", text.getBytes(UTF_8)).items()).isNotEmpty();
            }));
    assertThatThrownBy(() -> read(" id \n----\n 7", "id"))
        .hasMessageContaining("a table for people");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"detail\":\"The token secret has expired.\"}",
        "{\"name\":\"NotFoundError\",\"message\":\"secret\"}",
        "{\"errors\":[\"secret\"]}",
        "{\"count\":2,\"results\":[{\"name\":\"door\"}]}",
        "{\"name\":\"site\",\"cameras\":[{\"name\":\"door\"}]}"
      })
  void theResponseOfAnApiIsNoList(String text) {
    assertRefused(text, "line 1", "response of an API", "--format=json");
  }

  @Test
  void doubtfulItemsAreReadWithAWarning() {
    Map.of(
            "Camera\nDoor\nYard", "Line 1 looks like the heading \"Camera\"",
            "Gerät\ndoor\nyard", "Line 1 looks like the heading",
            "door\nyard\nTotal: 2", "Line 3 looks like a total",
            "name,site,n\ndoor,a,3\nTotal,,3", "Line 3 looks like a total",
            "site,name\na,door\nwest,#gate", "Line 3 looks like a comment",
            "name,key\ndoor,#N/A", "Line 2 looks like a row with a failed formula",
            "door\nnull", "Line 2 looks like a missing value",
            "[cameras]\ndoor", "Line 1 looks like a part of another format")
        .forEach((text, warning) ->
            assertThat(read(text).notes())
                .singleElement()
                .asString()
                .contains(warning)
                .doesNotContain("secret"));
    for (String plain :
        List.of(
            "Front door\nyard", "camera\nsensor", "total-eu\n10.0.0.1", "tulip\nrose", "A\nB")) {
      assertThat(read(plain).notes()).isEmpty();
    }
    var lines = new ItemFile(Optional.of(Format.LINES), Optional.empty(), () -> LISTED);
    assertThat(lines.parse("list", "Name\nTotal".getBytes(UTF_8)).notes()).isEmpty();
  }

  @Test
  void eachItemOfALongJsonTextHasItsOwnData() {
    List<String> numbers = Pool.numbers(5_000);
    String text =
        numbers.stream()
            .map("{\"name\": \"ü%1$s\", \"n\": %1$s}\r\n"::formatted)
            .collect(Collectors.joining());
    assertThat(read(text).items().values())
        .containsExactlyElementsOf(numbers.stream().map("{\"n\":%s}"::formatted).toList());
    assertRefused(
        "[{\"name\": \"a\", \"n\": [" + "{},".repeat(30_000) + "1]}]", "too long for one item");
  }

  @Test
  void whatIsClearIsRead() {
    for (String text : List.of("Name\ndoor\n\"a, b\"", "\"name\"\n\"door\"\n\"a, b\"")) {
      assertThat(read(text).items().keySet()).containsExactly("door", "a, b");
    }
    for (String noRows : List.of("name\n", "name,url\n", "name|url\n")) {
      assertThat(read(noRows).items()).isEmpty();
    }
    assertThat(read("name,key\n\" door \",\" a \"\nyard, b ").items())
        .isEqualTo(Map.of("door", "{\"key\":\" a \"}", "yard", "{\"key\":\"b\"}"));
    assertThat(read("{\"tags\":[\"x\"],\"name\":\"door\"}").items())
        .isEqualTo(Map.of("door", "{\"tags\":[\"x\"]}"));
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
    assertRefused("Device,IPv4,Password\ndoor,10.0.0.1,secret", "line 1", "\"IPv4\"", "--column");
    assertRefused("door,secret," + "x".repeat(200), "line 1", "Invalid item");
    assertRefused("{\"id\":1,\"key\":\"secret\"}\n{\"id\":2}", "no column \"name\"");
    assertThatThrownBy(() -> read("door,admin,secret\nyard,admin,x", "id"))
        .message()
        .doesNotContain("secret");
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
