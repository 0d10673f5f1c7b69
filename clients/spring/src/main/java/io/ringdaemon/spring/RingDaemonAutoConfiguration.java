package io.ringdaemon.spring;

import io.ringdaemon.client.FakeRing;
import io.ringdaemon.client.Registration;
import java.util.Map;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.core.type.AnnotationMetadata;

/** Makes the application an instance of a ring, and gives {@link RunOnce} its effect. */
// The starter may only use what Spring Boot 3.4 has. Java drops an annotation whose class is
// missing, so a newer condition would always hold there.
@AutoConfiguration
@Conditional(RingDaemonAutoConfiguration.Enabled.class)
@EnableConfigurationProperties(RingDaemonProperties.class)
public final class RingDaemonAutoConfiguration {
  private static final Log LOG = LogFactory.getLog(RingDaemonAutoConfiguration.class);

  RingDaemonAutoConfiguration() {}

  @Bean
  @ConditionalOnProperty(name = "ring-daemon.fake", havingValue = "true")
  @ConditionalOnMissingBean
  FakeRing ringDaemonFakeRing() {
    return new FakeRing();
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ConfigurationPropertiesBindHandlerAdvisor ringDaemonServiceLinks(Environment environment) {
    return parent -> new ServiceLinks(parent, environment);
  }

  @Bean
  Daemon ringDaemonConnection(
      RingDaemonProperties properties, Environment environment, ObjectProvider<FakeRing> fakes) {
    FakeRing fake = fakes.getIfAvailable();
    if (fake != null) {
      checkChoiceOfFake(properties, environment);
      return new Daemon.Fake(fake);
    }
    String ring =
        RingDaemonProperties.text(properties.ring())
            .or(() -> RingDaemonProperties.text(environment.getProperty("spring.application.name")))
            .orElseThrow(() ->
                new SetupException(
                    "The application's ring has no name.",
                    "Set spring.application.name or ring-daemon.ring. " + Daemon.Fake.ADVICE));
    return new Daemon.Real(ring, properties);
  }

  /** A test's own bean of {@link FakeRing} needs no property, but can't overrule one. */
  private static void checkChoiceOfFake(RingDaemonProperties properties, Environment environment) {
    if (!properties.fake()
        && (environment.containsProperty("ring-daemon.fake")
            || RingDaemonProperties.text(properties.url()).isPresent())) {
      throw new SetupException(
          "The application has a bean of FakeRing, but ring-daemon.url or ring-daemon.fake asks for a real daemon.",
          "Remove that bean. " + Daemon.Fake.ADVICE);
    }
    LOG.warn(
        "This application uses a fake ring, because %s. So %s. Use that only in tests."
            .formatted(
                properties.fake() ? "ring-daemon.fake is true" : "it has a bean of FakeRing",
                Daemon.Fake.EFFECT));
  }

  @Bean
  Candidacy ringDaemonCandidacy(ApplicationContext context, RingDaemonProperties properties) {
    return new Candidacy(context, properties.quickFailover());
  }

  @Bean
  Membership ringDaemonMembership(
      ApplicationContext context,
      RingDaemonProperties properties,
      Daemon daemon,
      Candidacy candidacy,
      JobCalls calls) {
    return new Membership(context, properties, daemon, candidacy, calls);
  }

  /** Lazy, so that only an application that uses it becomes a candidate. */
  @Bean
  @Lazy
  RingLeadership ringDaemonLeadership(Candidacy candidacy) {
    return candidacy.leadership();
  }

  @Bean
  RingPools ringDaemonPools(Daemon daemon) {
    return daemon::worker;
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
  SpringScheduler ringDaemonScheduler(ConfigurableListableBeanFactory beans) {
    return new SpringScheduler(beans);
  }

  @Bean
  JobCalls ringDaemonJobCalls(
      ApplicationContext context, Daemon daemon, SpringScheduler scheduler) {
    return new JobCalls(context, daemon, scheduler);
  }

  @Bean
  static RunOncePostProcessor ringDaemonRunOnce(
      ObjectProvider<JobCalls> calls,
      ConfigurableListableBeanFactory beans,
      Environment environment) {
    return new RunOncePostProcessor(calls, beans, environment);
  }

  /** Reads the property as a boolean, so that "yes" or "on" doesn't turn the starter off. */
  static final class Enabled implements Condition {
    static boolean in(Environment environment) {
      return Binder.get(environment).bind("ring-daemon.enabled", Boolean.class).orElse(true);
    }

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return in(context.getEnvironment());
    }
  }

  /** By name, because that class is in src/micrometer, and the rest compiles without Micrometer. */
  static final class Micrometer implements ImportSelector {
    @Override
    public String[] selectImports(AnnotationMetadata metadata) {
      return new String[] {"io.ringdaemon.spring.RingMetrics"};
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
  @Import(Micrometer.class)
  static final class Metrics {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static final class Actuator {
    @Bean
    @ConditionalOnEnabledHealthIndicator("ringdaemon")
    HealthIndicator ringDaemonHealthIndicator(Membership membership) {
      return () -> {
        Map<String, Object> details = membership.healthDetails();
        return (details.containsKey("problem") ? Health.down() : Health.up())
            .withDetails(details)
            .build();
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = Boot3Health.INDICATOR)
  @Conditional(Boot3Health.Enabled.class)
  static final class Boot3Actuator {
    @Bean
    Boot3Health ringDaemonHealthIndicator(ObjectProvider<Membership> membership)
        throws ClassNotFoundException {
      return new Boot3Health(membership);
    }
  }
}
