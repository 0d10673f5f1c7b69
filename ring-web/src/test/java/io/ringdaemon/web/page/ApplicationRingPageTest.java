package io.ringdaemon.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.model.Spread;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Pages and lookups of a ring in which processes register. This node is {@code ring-1}. */
final class ApplicationRingPageTest {
  private static final String RING = "/api/v1/rings/cache";

  private static Site site(int replicas, String line) {
    return new Site(
        new FakeService().with(Views.applications("cache", replicas, Spread.HOSTS, line)));
  }

  @Test
  void thePageShowsHostAgeAndLabelsAsText() {
    Site site = site(2, "a@ring-1 b@ring-2");

    assertThat(site.page("/cache/ring").body())
        .contains(">Host<", ">Age<", "<bdi>ring-2</bdi>", ">5 min<", "note=&lt;b&gt;x&lt;/b&gt;")
        .doesNotContain("<b>x", ">Zone<");
    assertThat(site.page("/cache/ring?instance=a").body())
        .contains("Incarnation", "Label note", "It runs on this node.")
        .doesNotContain("<b>x");
    assertThat(site.page("/cache/ring?q=ring-2").body())
        .contains("More about b")
        .doesNotContain("More about a");
  }

  @Test
  void anExpiredProcessCanBeForgottenWithOneClick() {
    assertThat(site(2, "a@ring-1 b@ring-2:expired").page("/cache/ring").body())
        .contains("name=\"forget\" value=\"b\"", "b is failing.")
        .doesNotContain("replication_factor", "name=\"forget\" value=\"a\"");
  }

  @Test
  void replicasThatShareOneHostAreAWarning() {
    assertThat(site(2, "a@ring-1 b@ring-1").get("/api/v1/health").body())
        .contains(
            "\"level\":\"warning\",\"subject\":\"cache\",\"what\":\"Too few hosts for 2 replicas: only ring-1.");
    assertThat(site(2, "a@ring-1").get("/api/v1/health").body())
        .contains("\"level\":\"notice\",\"subject\":\"cache\",\"what\":\"Running with 1 instance.");
  }

  @Test
  void theLastProcessThatIsForgottenLeadsToTheOverview() {
    TextResponse response = site(1, "a@ring-1").page("/gone/ring?done=1");

    assertThat(response.status()).isEqualTo(302);
    assertThat(response.headers()).containsEntry("Location", "../");
  }

  @Test
  void ownerAnswersForEveryProcessOfThisHost() {
    Site site = site(1, "a@ring-1 b@ring-1 c@ring-2");
    Set<String> owners = new TreeSet<>();
    for (int key = 0; key < 40; key++) {
      String owner = site.get(RING + "/owners?key=" + key).headers().get("X-Ring-Owner-Id");
      owners.add(owner + " " + site.get("/owner?ring=cache&key=" + key).status());
    }

    assertThat(owners).containsExactly("a 200", "b 200", "c 503");
  }

  @Test
  void aLookupCanAskForHoldersOrForANumberOfOwners() {
    Site site = site(3, "a@ring-1 b@ring-1 c@ring-2 d@ring-3:JOINING");

    assertThat(ids(site.get(RING + "/owners?key=k"))).hasSize(2).contains("c");
    assertThat(ids(site.get(RING + "/owners?key=k&operation=holders"))).hasSize(3).contains("d");
    assertThat(ids(site.get(RING + "/owners?key=k&count=1"))).hasSize(1);
    assertThat(ids(site.postJson(RING + "/owners", "{\"keys\":[\"k\"],\"count\":9}")))
        .containsExactlyInAnyOrder("a", "b", "c");
    for (String wrong : List.of("count=0", "count=1001", "count=x", "count=2&operation=read")) {
      assertThat(site.get(RING + "/owners?key=k&" + wrong).body())
          .contains("\"status\":400", "\"parameter\":\"count\"");
    }
  }

  @Test
  void aShardDoesNotGrowWithTheNumberOfHosts() {
    Site site = site(1, "a@h1 b@h2 c@h3 d@h4 e@h5");

    assertThat(ids(site.get(RING + "/shuffle-shard?tenant=t&size=2"))).hasSize(2);
  }

  @Test
  void anExpiredProcessHoldsNoRanges() {
    Site site = site(1, "a@ring-1 b@ring-2:expired");

    assertThat(site.get(RING + "/instances/b/token-ranges").body()).contains("\"ranges\":[[");
    assertThat(site.get(RING + "/instances/b/token-ranges?held=true").body())
        .contains("\"ranges\":[]");
  }

  private static List<String> ids(TextResponse response) {
    return Pattern.compile("\"id\":\"(\\w+)\"")
        .matcher(response.body())
        .results()
        .map(found -> found.group(1))
        .toList();
  }
}
