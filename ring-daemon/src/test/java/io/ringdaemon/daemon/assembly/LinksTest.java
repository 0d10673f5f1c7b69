package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringdaemon.feature.locks.FakeLocks;
import io.ringdaemon.feature.pairs.FakePairs;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.Views;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Links, forms, styles, scripts and event streams of pages that a proxy serves below a prefix. */
final class LinksTest {
  private static final String SITE = "http://proxy";
  private static final String PREFIX = "/prefix";
  private static final Pattern LINK =
      Pattern.compile(" (?:href|src|action|data-watch)=\"([^\"#][^\"]*)\"");

  private static final List<String> PAGES =
      List.of(
          "/",
          "/ring",
          "/ring/",
          "/default/ring?key=x&circle=tokens",
          "/default/ring?instance=a",
          "/default/ring?confirm=a",
          "/default/ring?confirm=a&confirm=b",
          "/partition-ring",
          "/parts/partition-ring?partition=0&state=inactive",
          "/memberlist",
          "/memberlist?viewKey=collectors%2Fdefault",
          "/memberlist?deleteKey=collectors%2Fdefault",
          "/ha",
          "/locks",
          "/health",
          "/config",
          "/api",
          "/README.md",
          "/docs/dev/reference/rings.md",
          "/nope/ring",
          "/no/such/page");

  @Test
  @Tag("slow")
  void allStayBelowThePrefixAndLeadSomewhere() {
    Ring instances = Views.ring("a:ACTIVE:10 b:ACTIVE:20 c:ACTIVE:30::dead");
    FakeService service =
        new FakeService()
            .with(instances, "a")
            .with(Views.partitions("parts", "0:ACTIVE:a 1:ACTIVE:b"), instances);
    service.with(new FakePairs().feature());
    service.with(new FakeLocks().feature());
    service.keys.add(Views.key("collectors/default"));
    service.gossip =
        Optional.of(
            new GossipStatus(1, 0, 0, 0, "", List.of(Views.message(7, "b", "collectors/default"))));
    Site site = new Site(service);

    List<String> broken = new ArrayList<>();
    for (String page : PAGES) {
      String html = site.page(page).body();
      assertThat(html).as(page).contains("<nav", "style.css", "live.js");
      Matcher links = LINK.matcher(html);
      while (links.find()) {
        String link = links.group(1).replace("&amp;", "&").replace("&#39;", "'");
        URI target =
            link.startsWith("?") // resolve() follows an older RFC here
                ? URI.create(SITE + PREFIX + page.replaceAll("\\?.*", "") + link)
                : URI.create(SITE + PREFIX + page).resolve(link);
        if (target.toString().startsWith(SITE) && !leadsSomewhere(site, target)) {
          broken.add(page + " -> " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  private static boolean leadsSomewhere(Site site, URI target) {
    String query = target.getRawQuery() == null ? "" : "?" + target.getRawQuery();
    return target.getRawPath().startsWith(PREFIX + "/")
        && site.page(target.getRawPath().substring(PREFIX.length()) + query).status() == 200;
  }

  @Test
  void everyPageOfTheReleasedManualLeadsSomewhere() throws IOException {
    Site site = new Site(new FakeService());
    List<String> pages = Files.readAllLines(Path.of("src/test/resources/released/pages.txt"));

    assertThat(pages)
        .hasSizeGreaterThan(50)
        .allMatch(page -> {
          String moved = site.page(page).headers().getOrDefault("Location", PREFIX + page);
          return leadsSomewhere(site, URI.create(SITE + PREFIX + page).resolve(moved));
        });
  }
}
