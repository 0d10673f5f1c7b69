package io.ringdaemon.spring;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Locale;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Gives the starter's metrics to the application's registry, if it has one. */
final class RingMetrics implements SmartInitializingSingleton, TurnListener {
  private final ObjectProvider<MeterRegistry> registries;
  private final Membership membership;
  private final Candidacy candidacy;

  RingMetrics(
      ObjectProvider<MeterRegistry> registries, Membership membership, Candidacy candidacy) {
    this.registries = registries;
    this.membership = membership;
    this.candidacy = candidacy;
  }

  @Override
  public void afterSingletonsInstantiated() {
    registries.ifUnique(registry -> {
      Gauge.builder("ringdaemon.leader", () -> candidacy.epoch() > 0 ? 1 : 0)
          .description("1 while this instance leads its ring")
          .register(registry);
      Gauge.builder("ringdaemon.healthy", () -> membership.problem().isEmpty() ? 1 : 0)
          .description("1 while the registration and the candidacy have no problem")
          .register(registry);
    });
  }

  /** Registers all outcomes of the job, so that the first failure is an increase from 0. */
  @Override
  public void onTurn(String job, Outcome outcome) {
    registries.ifUnique(registry -> {
      for (Outcome each : Outcome.values()) {
        Counter.builder("ringdaemon.turns")
            .description("Calls of methods with @RunOnce")
            .tag("name", job)
            .tag("outcome", each.name().toLowerCase(Locale.ROOT))
            .register(registry)
            .increment(each == outcome ? 1 : 0);
      }
    });
  }
}
