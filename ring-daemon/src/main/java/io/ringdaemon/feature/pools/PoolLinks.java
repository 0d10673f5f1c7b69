package io.ringdaemon.feature.pools;

import io.ringdaemon.feature.workers.PoolView;
import io.ringdaemon.feature.workers.PoolView.ItemView;
import io.ringdaemon.pool.internal.PoolEvent;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.web.http.Params;
import io.ringdaemon.web.page.Address;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a pool's pages. That of an item has its name as it is shown, without a password.
 * Items that look alike are numbered.
 *
 * <p><b>Threading:</b> one request.
 */
final class PoolLinks {
  private final PoolView pool;
  private @Nullable Map<String, List<ItemView>> byShownName;

  PoolLinks(PoolView pool) {
    this.pool = pool;
  }

  Address pool() {
    return new Address("/pools/" + PercentEncoding.encode(pool.name()));
  }

  Address worker(String id) {
    return pool().with("worker", id);
  }

  Address item(ItemView item) {
    int position = alike(item.shown()).indexOf(item);
    return pool().with("item", item.shown()).with("n", position > 0 ? "" + (position + 1) : "");
  }

  /** The page of an event's worker, or a search for the host of its workers; otherwise empty. */
  String event(PoolEvent event) {
    if (event.workers().size() == 1) {
      return worker(event.workers().getFirst()).href();
    }
    return event.host().isEmpty() ? "" : pool().with("q", event.host()).href();
  }

  /** The item whose address has this query. */
  Optional<ItemView> item(Params query) {
    String number = query.first("n").orElse("1");
    return number.matches("[1-9][0-9]{0,8}")
        ? alike(query.text("item")).stream().skip(Long.parseLong(number) - 1).findFirst()
        : Optional.empty();
  }

  private List<ItemView> alike(String shown) {
    if (!shown.contains("***")) {
      return pool.item(shown).filter(it -> it.shown().equals(shown)).stream().toList();
    }
    if (byShownName == null) {
      byShownName = pool.items().stream().collect(Collectors.groupingBy(ItemView::shown));
    }
    return byShownName.getOrDefault(shown, List.of());
  }
}
