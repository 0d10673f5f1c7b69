package io.ringdaemon.spring;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Binds {@code ring-daemon.port} as if {@code RING_DAEMON_PORT=tcp://…} weren't set. Kubernetes
 * sets that in each pod beside a service named ring-daemon. Its other variables match no property.
 */
final class ServiceLinks extends AbstractBindHandler {
  private static final ConfigurationPropertyName PORT =
      ConfigurationPropertyName.of("ring-daemon.port");
  private static final Pattern LINK = Pattern.compile("(tcp|udp|sctp)://.*");

  private final BindHandler parent;
  private final Environment environment;

  ServiceLinks(BindHandler parent, Environment environment) {
    super(parent);
    this.parent = parent;
    this.environment = environment;
  }

  @Override
  public @Nullable Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    if (!name.equals(PORT) || !isLink(context.getConfigurationProperty())) {
      return super.onFailure(name, target, context, error);
    }
    List<ConfigurationPropertySource> others =
        StreamSupport.stream(context.getSources().spliterator(), false)
            .filter(source -> !isLink(source.getConfigurationProperty(PORT)))
            .toList();
    // Only a success marks the property as known in the other sources.
    return new Binder(others, new PropertySourcesPlaceholdersResolver(environment))
        .bind(PORT, target)
        .map(port -> onSuccess(name, target, context, port))
        .orElse(null);
  }

  /**
   * The superclass doesn't pass this on, and all properties of the application come through here.
   */
  @Override
  public Object onCreate(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
    return parent.onCreate(name, target, context, result);
  }

  private static boolean isLink(@Nullable ConfigurationProperty property) {
    return property != null && LINK.matcher(property.getValue().toString()).matches();
  }
}
