package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may, from lines of a file. */
final class AccountsTest {
  private static final String TOKEN = "0123456789abcdef0123";

  @Test
  void eachKindOfLineIsRead() {
    Accounts accounts =
        Accounts.parse(
            "accounts",
            """
            # who may
            operator token deploy %s

            reader\ttoken  ci  sha256:9F86D081884C7D659A2FEAA0C55AD015A3BF4F1B2B0B822CD15D6C15B0F00A08 # test
            reader certificate CN=ring-1
            reader anonymous
            """
                .formatted(TOKEN));

    assertThat(accounts.byToken(TOKEN)).contains(new Identity("deploy", Role.OPERATOR, "token"));
    assertThat(accounts.byToken("test")).contains(new Identity("ci", Role.READER, "token"));
    assertThat(accounts.byToken(TOKEN + "x")).isEmpty();
    assertThat(accounts.byToken("")).isEmpty();
    assertThat(accounts.byCertificate(List.of("ring-1", "CN=ring-1")))
        .contains(new Identity("CN=ring-1", Role.READER, "certificate"));
    assertThat(accounts.byCertificate(List.of("ring-1"))).isEmpty();
    assertThat(accounts.anonymousMayRead()).isTrue();
    assertThat(accounts.toString()).doesNotContain(TOKEN);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''                                   | f: names nobody; expected lines ROLE KIND NAME"
            + " SECRET",
        "# a                                  | f: names nobody; expected lines ROLE KIND NAME"
            + " SECRET",
        "admin token a 0123456789abcdef       | f:1: expected a role, reader, worker or operator, first",
        "reader                               | f:1: expected token, certificate or anonymous"
            + " after the role",
        "reader tokn a b                      | f:1: expected token, certificate or anonymous"
            + " after the role",
        "reader token a                       | f:1: expected 4 words: ROLE token NAME SECRET, and optionally prefixes=A,B without spaces",
        "reader token a short                 | f:1: a token has at least 16 characters: keygen"
            + " makes one",
        "reader token a sha256:12             | f:1: expected 64 hexadecimal digits after sha256:",
        "operator anonymous                   | f:1: anonymous can only be a reader"
      })
  void whatIsWrongIsToldWithItsLineAndWithoutSecrets(String text, String problem) {
    assertThatThrownBy(() -> Accounts.parse("f", text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(problem);
  }

  @Test
  void anAccountCanHaveItsPreviousTokenBesideTheNewOne() {
    Accounts accounts =
        Accounts.parse(
            "f", "worker token a previous-0123456789\nworker token a new-0123456789abc\n");

    assertThat(accounts.byToken("previous-0123456789"))
        .contains(new Identity("a", Role.WORKER, "token"))
        .isEqualTo(accounts.byToken("new-0123456789abc"));
  }

  @Test
  void twoOfOneNameAreRefused() {
    assertThatThrownBy(() -> Accounts.parse("f", "reader certificate a\noperator certificate a\n"))
        .hasMessage("f:2: a is there twice");
  }

  @Test
  void tokensAndCertificatesCanBeLimited() {
    Accounts accounts =
        Accounts.parse(
            "f",
            "worker token a "
                + TOKEN
                + " prefixes=a-,kv/a/ # team\r\nreader certificate b\tprefixes=b-");

    assertThat(accounts.byToken(TOKEN).orElseThrow().prefixes()).containsExactly("a-", "kv/a/");
    assertThat(accounts.byCertificate(List.of("b")).orElseThrow().prefixes()).containsExactly("b-");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "prefixes=",
        "prefixes=a,",
        "prefixes=a, b",
        "prefixes=a*",
        "prefixes=\"a\"",
        "prefixes=[a]",
        "prefix=a",
        "a-"
      })
  void aLimitThatCouldBeMisreadIsRefused(String limit) {
    assertThatThrownBy(() -> Accounts.parse("f", "worker token a " + TOKEN + " " + limit))
        .hasMessageContainingAll("f:1", "prefixes=")
        .hasMessageNotContaining(TOKEN);
  }

  @Test
  void prefixesAreNotTakenForAMissingToken() {
    assertThatThrownBy(() -> Accounts.parse("f", "worker token a prefixes=long-enough-"))
        .hasMessageContaining("expected 4 words");
  }
}
