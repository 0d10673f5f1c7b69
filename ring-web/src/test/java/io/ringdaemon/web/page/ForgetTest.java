package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.change.Change;
import io.ringdaemon.internal.Build;
import io.ringdaemon.model.InstanceState;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.token.Tokens;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.Sighting;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ForgetTest {
  private final FakeService service =
      new FakeService()
          .with(Views.ring("a:ACTIVE:10 b:ACTIVE:20 c:ACTIVE:30::dead d:ACTIVE:40::dead"), "a");
  private final Site site = new Site(service);

  private List<String> left() {
    return service.rings().get(0).ring().instances().stream().map(Instance::id).toList();
  }

  @Test
  void formForgetsAndLeadsBackToThePage() {
    TextResponse response = site.form("/ring", "forget", "c");

    assertThat(response.status()).isEqualTo(302);
    assertThat(response.headers()).containsEntry("Location", "#");
    assertThat(response.body()).isEmpty();
    assertThat(left()).containsExactly("a", "b", "d");
    assertThat(service.actors).containsExactly("192.0.2.1 on the ring page");
  }

  @Test
  void aFormMayHaveParts() {
    String part = "--x\r\nContent-Disposition: form-data; name=\"forget\"\r\n\r\n%s\r\n";
    String body = part.formatted("c") + part.formatted("d") + "--x--\r\n";
    Map<String, String> type = Map.of("content-type", "multipart/form-data; boundary=x");

    assertThat(
            site.ask("POST", "/ring", Map.of("content-type", "multipart/form-data"), body).body())
        .contains("malformed");
    assertThat(site.ask("POST", "/ring", type, "--x\r\nnonsense").status()).isEqualTo(400);
    assertThat(site.ask("POST", "/ring", type, body).status()).isEqualTo(302);
    assertThat(left()).containsExactly("a", "b");
  }

  @Test
  void severalAreForgottenTogether() {
    site.form("/default/ring", "forget", "c", "forget", "d");

    assertThat(left()).containsExactly("a", "b");
  }

  @Test
  void unknownIdForgetsNobody() {
    TextResponse response = site.form("/ring", "forget", "c", "forget", "nobody");

    assertThat(response.status()).isEqualTo(404);
    assertThat(response.body()).contains("no instance nobody");
    assertThat(left()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void plainFormForgetsALivingOneAsDskitDoes() {
    assertThat(site.form("/ring", "forget", "b").status()).isEqualTo(302);
    assertThat(left()).containsExactly("a", "c", "d");
  }

  @Test
  void idMayComeInTheQueryAsInDskit() {
    assertThat(site.ask("POST", "/ring?forget=c", Map.of(), "").status()).isEqualTo(302);
    assertThat(left()).doesNotContain("c");
  }

  @Test
  void ourPageAsksBeforeALivingOneIsForgotten() {
    String page = site.page("/ring?instance=b").body();
    TextResponse question = site.page("/ring?confirm=b");

    assertThat(page).contains("href=\"./default/ring?confirm=b\"");
    assertThat(question.body()).contains("will rejoin immediately").contains("name=\"typed\"");
    assertThat(site.page("/ring?confirm=nobody").status()).isEqualTo(404);
  }

  private static MemberStatus member(String name, String http) {
    return new MemberStatus(
        name, Views.NOW, "", "alive", "", Views.NOW, Views.NOW, http, Build.parse("0.1.0"), false);
  }

  @Test
  void keysGoToHealthyInstancesAndTheLeaderIsNamed() {
    service.with(
        Views.ring("a:ACTIVE:1000000000 b:ACTIVE:2000000000 c:ACTIVE:3000000000::dead"), "b");
    String question = site.page("/ring?confirm=b").body();

    assertThat(question)
        .contains("b is the leader. Another instance will take over.")
        .contains("23.3% of the keys would move, to a (23.3%).")
        .contains("Each key would have 1 owner instead of 2.");
    assertThat(site.page("/ring?confirm=c").body())
        .contains("No key would move", "Replicated reads and writes still count");
    assertThat(site.page("/ring").body())
        .contains("serves 0.0%, usually 23.3%", "serves 76.7%, usually 53.4%")
        .doesNotContain("serves 23.3%");
    assertThat(site.page("/ring?confirm=a").body()).doesNotContain("is the leader");
  }

  @Test
  void operatorAsksTheLeaderToStepDownAndMakesAnInstanceReadOnly() {
    service.with(service.rings().get(0).ring(), "a");
    assertThat(site.page("/ring?instance=a").body())
        .contains("name=\"resign\" value=\"a\"", "name=\"readOnly\" value=\"a\"");
    assertThat(site.page("/ring?instance=b").body()).doesNotContain("name=\"resign\"");

    TextResponse done = site.form("/ring", "resign", "a", "on", "true");
    site.form("/ring", "readOnly", "b", "on", "true");

    assertThat(done.headers()).containsEntry("Location", "ring?instance=a");
    assertThat(service.changes)
        .containsExactly(new Change.Resign("a", 7), new Change.SetReadOnly("b", true));
    assertThat(site.form("/ring", "resign", "b").status()).isEqualTo(409);
    assertThat(site.form("/ring", "readOnly", "nobody").status()).isEqualTo(404);
  }

  @Test
  void errorLeadsBackToWhereTheReaderCameFrom() {
    assertThat(errorAfter("http://localhost:7980/rings/default/ring?status=down"))
        .contains("href=\"//localhost:7980/rings/default/ring?status=down\">Back");
    assertThat(site.page("/default/ring?instance=x").body())
        .contains("href=\"../default/ring\">Back");
    assertThat(site.page("/nope/ring").body()).contains("href=\"../\">Back");
  }

  @Test
  void errorNeverLeadsToAnotherSite() {
    for (String from :
        List.of(
            "http://evil.example/?//localhost:7980/\\other.example",
            "http://evil.example/?//localhost:7980/other")) {
      assertThat(errorAfter(from)).as(from).contains("href=\"../default/ring\">Back");
    }
  }

  private String errorAfter(String referer) {
    Map<String, String> headers =
        Map.of(
            "accept",
            "text/html",
            "host",
            "localhost:7980",
            "referer",
            referer,
            "content-type",
            "application/x-www-form-urlencoded");
    return site.ask("POST", "/default/ring", headers, "ask=selected").body();
  }

  @Test
  void wrongIdTypedForgetsNobody() {
    TextResponse response = site.form("/ring", "forget", "b", "typed", "B");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body()).contains("Nothing was changed.");
    assertThat(left()).contains("b");
  }

  @Test
  void rightIdTypedForgets() {
    assertThat(site.form("/ring", "forget", "b", "typed", " b ").status()).isEqualTo(302);
    assertThat(left()).doesNotContain("b");
  }

  @Test
  void oneThatHasComeBackSinceThePageWasShownIsAskedAbout() {
    TextResponse response = site.form("/ring", "expect", "down", "forget", "b");

    assertThat(response.status()).isEqualTo(409);
    assertThat(response.body()).contains("b has recovered");
    assertThat(left()).contains("b");
  }

  @Test
  void emptyFormIsABadRequest() {
    assertThat(site.form("/ring").status()).isEqualTo(400);
  }

  @Test
  void foreignPageForgetsNobody() {
    Map<String, String> headers =
        Map.of(
            "content-type",
            "application/x-www-form-urlencoded",
            "origin",
            "http://evil.example",
            "host",
            "127.0.0.1:7980");

    assertThat(site.ask("POST", "/ring", headers, "forget=c").status()).isEqualTo(403);
    assertThat(left()).contains("c");
  }

  @Test
  void apiForgetsAndRepeatsItself() {
    String path = "/api/v1/rings/default/instances/c";

    assertThat(site.delete(path).status()).isEqualTo(200);
    assertThat(site.delete(path).status()).isEqualTo(200);
    assertThat(site.delete("/api/v1/rings/default/instances/nobody").status()).isEqualTo(404);
  }

  @Test
  void apiForgetsAllUnhealthy() {
    assertThat(site.delete("/api/v1/rings/default/instances?unhealthy=true").body())
        .isEqualTo("{\"forgotten\":[\"c\",\"d\"]}\n");
    assertThat(site.delete("/api/v1/rings/default/instances?unhealthy=true").body())
        .isEqualTo("{\"forgotten\":[]}\n");
    assertThat(site.delete("/api/v1/rings/default/instances").status()).isEqualTo(400);
  }

  @Test
  void versionThatHasChangedRefuses() {
    TextResponse response =
        site.ask(
            "DELETE", "/api/v1/rings/default/instances/c", Map.of("if-match", "\"older\""), "");

    assertThat(response.status()).isEqualTo(412);
    assertThat(left()).contains("c");
  }

  @Test
  void aFlagThatOnlyASilentNodeCanChangeIsAnsweredWithItsName() {
    service.silentNode = Optional.of("ring-3");
    TextResponse response = put("/api/v1/rings/default/instances/c/read-only", "*");

    assertThat(response.status()).isEqualTo(504);
    assertThat(response.body()).contains("/problems/unanswered", "node ring-3");
    TextResponse page = site.form("/default/ring", "readOnly", "c", "on", "true");
    assertThat(page.status()).isEqualTo(504);
    assertThat(page.body()).contains("may or may not be made").doesNotContain("nothing was");
  }

  @Test
  void anyOfSeveralVersionsWillDoButNoWeakOneAndNothingUnquoted() {
    String path = "/api/v1/rings/default/instances/c/read-only";
    String version = service.rings().get(0).ring().version();

    assertThat(put(path, "\"older\", \"" + version + "\"").status()).isEqualTo(204);
    assertThat(put(path, "*").status()).isEqualTo(204);
    assertThat(put(path, "W/\"" + version + "\"").status()).isEqualTo(412);
    assertThat(put(path, version).status()).isEqualTo(400);
    assertThat(put(path, "\"older\"").headers()).containsEntry("ETag", '"' + version + '"');
  }

  private TextResponse put(String path, String match) {
    return site.ask("PUT", path, Map.of("if-match", match, "idempotency-key", "k"), "true\n");
  }

  @Test
  void readOnlyAndResigningBecomeChanges() {
    String path = "/api/v1/rings/default";
    service.with(service.rings().get(0).ring(), "a");

    assertThat(put(path + "/instances/c/read-only", "*").status()).isEqualTo(204);
    assertThat(put(path + "/instances/nobody/read-only", "*").status()).isEqualTo(404);
    assertThat(site.ask("PUT", path + "/instances/c/read-only", Map.of(), "yes").status())
        .isEqualTo(400);
    assertThat(site.ask("POST", path + "/leader/resign", Map.of(), "").body())
        .isEqualTo("{\"ring\":\"default\",\"resignedId\":\"a\",\"epoch\":7}\n");
    assertThat(service.changes)
        .containsExactly(new Change.SetReadOnly("c", true), new Change.Resign("a", 7));
    assertThat(service.changeIds).containsExactly("k", "");
    service.with(service.rings().get(0).ring(), "nobody");
    TextResponse none = site.ask("POST", path + "/leader/resign", Map.of(), "");
    assertThat(none.status()).isEqualTo(409);
    assertThat(none.body()).contains("/problems/no-leader");
  }

  @Test
  void changeNotSeenInTimeIsAGatewayTimeout() {
    service.forgetFailure =
        Optional.of(
            new java.util.concurrent.CompletionException(
                new java.util.concurrent.TimeoutException("4 s")));

    assertThat(site.form("/ring", "forget", "c").status()).isEqualTo(504);
    assertThat(site.delete("/api/v1/rings/default/instances/c").status()).isEqualTo(504);
  }

  @Test
  void ourPageTellsWhatBecameOfItOnEveryNode() {
    service.sightings.add(new Sighting("ring-2", true, List.of(), Duration.ofMillis(400)));
    service.sightings.add(new Sighting("ring-3", false, List.of(), Duration.ofSeconds(3)));
    service.members.add(member("ring-3", "10.0.0.3:7980"));

    TextResponse response = site.form("/ring", "forget", "c", "from", "page");
    String location = String.valueOf(response.headers().get("Location"));

    assertThat(location).startsWith("?done=");
    assertThat(site.page("/default/ring" + location).body())
        .contains("c was forgotten on 2 of 3 nodes.")
        .containsSubsequence("ring-2", "no longer lists c", "//10.0.0.3:7980/default/ring", "3 s");
    assertThat(site.page("/ring?done=99").body()).doesNotContain("forgotten");
  }

  @Test
  @Tag("slow")
  void ofTheOutcomesTheLastHundredAreKept() {
    var before = service.rings().get(0).ring();
    List<String> pages = new ArrayList<>();
    for (int i = 0; i < 101; i++) {
      pages.add("/ring" + post("c").headers().get("Location"));
      service.with(before, "a");
    }
    assertThat(site.page(pages.get(0)).body()).doesNotContain("was forgotten");
    assertThat(site.page(pages.get(1)).body()).contains("was forgotten");
  }

  @Test
  void oneThatIsBackIsNamed() {
    var before = service.rings().get(0).ring();
    String location = String.valueOf(post("b").headers().get("Location"));
    service.with(before, "a");

    assertThat(site.page("/default/ring" + location).body()).contains("b has already rejoined");
  }

  @Test
  void theNameIsConfirmedAsThePageShowsIt() {
    String id = "long  name-" + "x".repeat(200);
    List<Instance> instances = new ArrayList<>(Views.instances("a:ACTIVE:10"));
    instances.add(Views.instance(id, InstanceState.ACTIVE, Tokens.of(20), "", "healthy"));
    service.with(Views.ring("default", 3, instances), "a");
    String question = site.page("/ring?confirm=" + PercentEncoding.encode(id)).body();
    String shown = question.replaceAll("(?s).*<code><bdi>(.*?)</bdi>.*", "$1");

    assertThat(shown).endsWith("…");
    assertThat(site.form("/ring", "forget", id, "typed", "long name-x").status()).isEqualTo(400);
    assertThat(site.form("/ring", "forget", id, "typed", shown.replace("  ", " ")).status())
        .isEqualTo(302);
    assertThat(left()).containsExactly("a");
  }

  private TextResponse post(String id) {
    return site.form("/ring", "forget", id, "typed", id, "from", "page");
  }

  @Test
  void selectedOnesAreAskedAboutAndHealthyOnesWarnedOf() {
    TextResponse question =
        site.form("/ring", "ask", "selected", "select", "b", "select", "c", "expect", "down");

    assertThat(question.status()).isEqualTo(200);
    assertThat(question.body())
        .contains("Forget 2 instances?")
        .contains("1 of these 2 is still running.")
        .contains("will rejoin immediately: b.")
        .contains("Type <code><bdi>2</bdi></code> to confirm");
    assertThat(left()).hasSize(4);
    assertThat(site.form("/ring", "forget", "b", "forget", "c", "typed", "3").status())
        .isEqualTo(400);
    assertThat(left()).hasSize(4);
    site.form("/ring", "forget", "b", "forget", "c", "typed", "2");
    assertThat(left()).containsExactly("a", "d");
  }

  @Test
  void nothingSelectedIsABadRequest() {
    assertThat(site.form("/ring", "ask", "selected").status()).isEqualTo(400);
  }

  @Test
  void allUnhealthyAreNamedBeforeTheyAreForgotten() {
    String question = site.page("/ring?ask=down").body();

    assertThat(question)
        .contains("Both are down.")
        .contains("name=\"forget\" value=\"c\"")
        .contains("name=\"forget\" value=\"d\"")
        .contains("name=\"expect\" value=\"down\"")
        .doesNotContain("name=\"typed\"");
    site.form("/ring", "forget", "c", "forget", "d");
    assertThat(site.page("/ring?ask=down").status()).isEqualTo(409);
  }

  /** They may all be running. */
  @Test
  void otherProgramsAreNotForgottenTogetherWhileNoHeartbeatIsFresh() {
    List<Instance> silent =
        Views.instances("a:ACTIVE:10::heartbeat b:ACTIVE:20::heartbeat").stream()
            .map(one ->
                new Instance(
                    one.desc().withVersions(Map.of()),
                    one.owned(),
                    one.health(),
                    one.stateSince(),
                    false))
            .toList();
    service.with(Views.ring("loki", 1, silent), "");

    TextResponse asked = site.page("/loki/ring?ask=down");
    assertThat(asked.status()).isEqualTo(409);
    assertThat(asked.body()).contains("has a fresh heartbeat");
    assertThat(site.form("/loki/ring", "expect", "down", "forget", "a", "forget", "b").status())
        .isEqualTo(409);
    assertThat(site.form("/loki/ring", "expect", "down", "forget", "a").status()).isEqualTo(302);
  }

  @Test
  void otherRingsThatListItAreOfferedAndOnlyUnhealthyOnesAreForgottenThere() {
    service.with(Views.ring("other", 3, "a:ACTIVE:10 c:ACTIVE:30 d:ACTIVE:5::dead"), "a");
    String question = site.page("/default/ring?ask=down").body();

    assertThat(question).contains("name=\"everywhere\"").contains("<bdi>other</bdi>");
    site.form(
        "/default/ring", "forget", "c", "forget", "d", "everywhere", "true", "expect", "down");
    assertThat(left()).containsExactly("a", "b");
    assertThat(service.rings().get(1).ring().instances().stream().map(Instance::id))
        .containsExactly("a", "c");
  }

  @Test
  void thePageTellsWhichOtherRingRefused() {
    service.with(Views.ring("other", 3, "a:ACTIVE:10 c:ACTIVE:30::dead"), "a");
    service.with(Views.ring("third", 3, "a:ACTIVE:10 c:ACTIVE:30::dead"), "a");
    service.refusing("other", "its store does not answer");

    TextResponse done =
        site.form("/default/ring", "forget", "c", "everywhere", "true", "from", "page");

    assertThat(site.page("/default/ring" + done.headers().get("Location")).body())
        .contains("Not confirmed in other: its store does not answer.")
        .contains("Also forgotten in third.");
  }
}
