package io.ringdaemon.daemon.assembly;

import io.ringdaemon.Released;
import io.ringdaemon.feature.locks.FakeLocks;
import io.ringdaemon.feature.pairs.FakePairs;
import io.ringdaemon.feature.targets.Targets;
import io.ringdaemon.feature.targets.TargetsTest;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Site;
import io.ringdaemon.whole.LoneDaemon;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Clients written for a released daemon still find its routes, parameters, statuses, headers and
 * fields. {@link OpenApiTest} checks that the daemon does what the document says.
 */
final class ReleasedRoutesTest {
  private static final String PROBLEM = "application/problem+json";

  private final SortedSet<String> current = new TreeSet<>();
  private JsonNode document = JsonMapper.shared().createObjectNode();

  @Test
  void everyReleasedRouteAndFieldIsStillThere(@TempDir Path folder) throws IOException {
    FakeService service = new FakeService();
    service.with(new FakeLocks().feature()).with(new FakePairs().feature());
    service.with(TargetsTest.feature(folder));
    try (LoneDaemon node = new LoneDaemon()) {
      node.features().stream().filter(it -> !(it instanceof Targets)).forEach(service::with);
      Site site = new Site(service);
      document = JsonMapper.shared().readTree(site.get("/api/v1/openapi.json").body());
      current.addAll(site.router.routes());
    }
    document
        .path("paths")
        .forEachEntry((path, methods) ->
            methods.forEachEntry((method, operation) ->
                addOperation(method.toUpperCase(Locale.ROOT) + " " + path, operation)));
    Released.assertKept("routes.txt", current);
  }

  private void addOperation(String route, JsonNode operation) {
    for (JsonNode reference : operation.path("parameters")) {
      JsonNode parameter = resolved(reference);
      String name = parameter.path("in").asString() + " " + parameter.path("name").asString();
      addFields(route + " " + name, parameter.path("schema"));
    }
    addContent(route + " body", operation.path("requestBody"));
    operation
        .path("responses")
        .forEachEntry((status, response) -> addContent(route + " " + status, response));
  }

  private void addContent(String place, JsonNode reference) {
    JsonNode message = resolved(reference);
    message.path("headers").propertyNames().forEach(name -> current.add(place + " header " + name));
    message
        .path("content")
        .forEachEntry((type, content) -> {
          current.add(place + " " + type);
          addFields(type.equals(PROBLEM) ? PROBLEM : place, content.path("schema"));
        });
  }

  private void addFields(String place, JsonNode reference) {
    JsonNode schema = resolved(reference);
    JsonNode type = schema.path("type");
    if (!type.isMissingNode()) {
      current.add(place + ": " + type);
    }
    schema.path("enum").forEach(value -> current.add(place + " = " + value));
    if (schema.has("const")) {
      current.add(place + " = " + schema.path("const"));
    }
    schema.path("oneOf").forEach(choice -> addFields(place, choice));
    schema.path("properties").forEachEntry((name, field) -> addFields(place + " ." + name, field));
    if (schema.has("items")) {
      addFields(place + "[]", schema.path("items"));
    }
    if (schema.path("additionalProperties").isObject()) {
      addFields(place + " .*", schema.path("additionalProperties"));
    }
  }

  private JsonNode resolved(JsonNode node) {
    String reference = node.path("$ref").asString("");
    return reference.isEmpty() ? node : document.at(reference.substring(1));
  }
}
