package io.ringdaemon.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Makes the health indicator for Spring Boot 3. It uses reflection, because version 4 has moved
 * these classes, and one build can't have both versions of Actuator.
 */
final class Boot3Health implements FactoryBean<Object> {
  static final String INDICATOR = "org.springframework.boot.actuate.health.HealthIndicator";

  private final Class<?> indicator = Class.forName(INDICATOR);
  private final ObjectProvider<Membership> membership;

  /** A provider, because Spring creates a factory early to learn its type. */
  Boot3Health(ObjectProvider<Membership> membership) throws ClassNotFoundException {
    this.membership = membership;
  }

  @Override
  public Class<?> getObjectType() {
    return indicator;
  }

  @Override
  public Object getObject() {
    return Proxy.newProxyInstance(
        indicator.getClassLoader(), new Class<?>[] {indicator}, this::invoke);
  }

  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  private Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    return switch (method.getName()) {
      case "health" -> health(method.getReturnType());
      case "equals" -> arguments != null && proxy == arguments[0];
      case "hashCode", "toString" -> method.invoke(this);
      default -> InvocationHandler.invokeDefault(proxy, method, arguments);
    };
  }

  private Object health(Class<?> type) throws ReflectiveOperationException {
    Map<String, Object> details = membership.getObject().healthDetails();
    Object builder = type.getMethod(details.containsKey("problem") ? "down" : "up").invoke(null);
    builder.getClass().getMethod("withDetails", Map.class).invoke(builder, details);
    return builder.getClass().getMethod("build").invoke(builder);
  }

  /** The rule of {@code @ConditionalOnEnabledHealthIndicator}, which has moved too. */
  static final class Enabled implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      Environment properties = context.getEnvironment();
      return properties.getProperty(
          "management.health.ringdaemon.enabled",
          Boolean.class,
          properties.getProperty("management.health.defaults.enabled", Boolean.class, true));
    }
  }
}
