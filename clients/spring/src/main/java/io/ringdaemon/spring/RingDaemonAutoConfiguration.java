package io.ringdaemon.spring;

import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.Registration;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Makes the application an instance of a ring, and gives {@link RunOnce} its effect. */
@AutoConfiguration
@ConditionalOnBooleanProperty(name = "ring-daemon.enabled", matchIfMissing = true)
@EnableConfigurationProperties(RingDaemonProperties.class)
public final class RingDaemonAutoConfiguration {
  RingDaemonAutoConfiguration() {}

  @Bean
  @ConditionalOnBooleanProperty("ring-daemon.fake")
  @ConditionalOnMissingBean
  FakeRing ringDaemonFakeRing() {
    return new FakeRing();
  }

  @Bean
  Daemon ringDaemonConnection(
      RingDaemonProperties properties, Environment environment, ObjectProvider<FakeRing> fakes) {
    FakeRing fake = fakes.getIfAvailable();
    if (fake != null) {
      return new Daemon.Fake(fake);
    }
    String ring =
        StringUtils.hasText(properties.ring())
            ? properties.ring()
            : environment.getProperty("spring.application.name");
    if (ring == null || ring.isBlank()) {
      throw new SetupException(
          "The application's ring has no name.",
          "Set spring.application.name or ring-daemon.ring. To run without a daemon, set ring-daemon.fake=true.");
    }
    return new Daemon.Real(ring, properties);
  }

  @Bean
  Membership ringDaemonMembership(
      ApplicationContext context, RingDaemonProperties properties, Daemon daemon) {
    return new Membership(context, properties, daemon);
  }

  /** A proxy, because Spring injects it before the port is known. {@link Membership} closes it. */
  @Bean(destroyMethod = "")
  Registration ringDaemonRegistration(Membership membership) {
    ProxyFactory proxy = new ProxyFactory();
    proxy.setProxyTargetClass(true);
    proxy.setTargetSource(
        new TargetSource() {
          @Override
          public Class<?> getTargetClass() {
            return Registration.class;
          }

          @Override
          public Object getTarget() throws InterruptedException {
            return membership.registration();
          }
        });
    return (Registration) proxy.getProxy(Registration.class.getClassLoader());
  }

  @Bean
  static RunOncePostProcessor ringDaemonRunOnce(
      ObjectProvider<Daemon> daemon, Environment environment) {
    return new RunOncePostProcessor(daemon, environment);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static final class Actuator {
    @Bean
    @ConditionalOnEnabledHealthIndicator("ringdaemon")
    HealthIndicator ringDaemonHealthIndicator(Membership membership) {
      return () -> {
        Health.Builder health = Health.up();
        membership.problem().ifPresent(problem -> health.down().withDetail("problem", problem));
        membership.leads().ifPresent(leads -> health.withDetail("leader", leads));
        return health.build();
      };
    }
  }
}
