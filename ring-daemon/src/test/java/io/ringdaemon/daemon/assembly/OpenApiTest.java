package io.ringdaemon.daemon.assembly;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.ringdaemon.daemon.etcd.EtcdClusters;
import io.ringdaemon.daemon.etcd.EtcdClustersTest;
import io.ringdaemon.feature.drain.Absences;
import io.ringdaemon.feature.hosts.HostChanges;
import io.ringdaemon.feature.hosts.HostChangesTest;
import io.ringdaemon.feature.pairs.FakePairs;
import io.ringdaemon.feature.targets.Targets;
import io.ringdaemon.feature.targets.TargetsTest;
import io.ringdaemon.internal.Build;
import io.ringdaemon.kv.Key;
import io.ringdaemon.model.InstanceDesc;
import io.ringdaemon.model.RingDesc;
import io.ringdaemon.model.Spread;
import io.ringdaemon.pool.PoolCodec;
import io.ringdaemon.pool.PoolKind;
import io.ringdaemon.pool.PoolTable;
import io.ringdaemon.proto.PoolList;
import io.ringdaemon.proto.PoolRecord;
import io.ringdaemon.proto.PoolWorker;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Ring;
import io.ringdaemon.ring.RingOptions;
import io.ringdaemon.web.FakeService;
import io.ringdaemon.web.Feature;
import io.ringdaemon.web.GossipStatus;
import io.ringdaemon.web.KeyStatus;
import io.ringdaemon.web.MemberStatus;
import io.ringdaemon.web.MessageStatus;
import io.ringdaemon.web.Predecessor;
import io.ringdaemon.web.RingStatus;
import io.ringdaemon.web.Site;
import io.ringdaemon.web.TextResponse;
import io.ringdaemon.web.Views;
import io.ringdaemon.web.http.Accounts;
import io.ringdaemon.whole.LoneDaemon;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** The document tells the truth: about each route there is, and about what really comes back. */
final class OpenApiTest {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final Map<String, String> FORM =
      Map.of("content-type", "application/x-www-form-urlencoded");
  private static final String RING = "/api/v1/rings/{name}";
  private static final String LINE =
      "a:ACTIVE:10,4294967295:z1 b:ACTIVE:2000000000:z2 c:LEAVING:4000000000:z3:dead"
          + " d:PENDING::z1:suspected";

  private static final KeyStatus KEY = Views.key("collectors/ring");
  private static final MessageStatus MESSAGE = Views.message(7, "ring-2", "k");

  private static final String NOT_READY = "/ready?now";
  private static final String NOT_LIVE = "/live?now";
  private static final String NO_PAIRS = "/ha?now";

  /** Who asks for what; a path's parameters are in the target. */
  private record Call(String operation, String target, Map<String, String> headers, String body) {
    Call(String operation, String target) {
      this(operation, target, Map.of(), "");
    }
  }

  private static final LoneDaemon NODE = new LoneDaemon("on_problem=[{command: ['true']}]");

  private static Feature targets;
  private static Feature etcd;

  private final FakePairs pairs = new FakePairs();
  private final FakeService service =
      withRealFeatures()
          .with(pairs.feature())
          .with(HostChangesTest.feature(NODE))
          .with(etcd)
          .with(targets);
  private final Site site = NODE.site(service);
  private final JsonNode document = JSON.readTree(site.get("/api/v1/openapi.json").body());

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    targets = TargetsTest.feature(folder);
    etcd = EtcdClustersTest.feature(NODE, folder);
    addStuck(PoolKind.POOL);
    addStuck(PoolKind.ELECTION);
    addMaintenance("away");
  }

  private static void addMaintenance(String host) {
    long now = NODE.world.now().toEpochMilli();
    String line = "GRANTED %d %d %s".formatted(now, now + 3_600_000, host);
    Absences absences = Absences.CODEC.decode(line.getBytes(StandardCharsets.UTF_8));
    Key<Absences> key = new Key<>(NODE.member.config().key() + "/maintenance", Absences.CODEC);
    NODE.await(NODE.create(() -> NODE.store.cas(key, held -> absences)));
  }

  /** Without those that need voters, etcd or files of targets to give every answer. */
  private static FakeService withRealFeatures() {
    FakeService service = new FakeService();
    NODE.features().stream()
        .filter(it ->
            !(it instanceof HostChanges
                || it instanceof Targets
                || it.getClass().getSimpleName().equals("VotedLocks") // locks have Consul's API
                || it.getClass().getEnclosingClass() == EtcdClusters.class))
        .forEach(service::with);
    return service;
  }

  /** Stores the pool or election "stuck", whose worker w has a stuck item. */
  private static void addStuck(PoolKind kind) {
    ByteString firstItem = ByteString.copyFrom(new byte[] {1});
    PoolRecord.Builder pool =
        PoolRecord.newBuilder()
            .setName("stuck")
            .setIndex(1)
            .setTimestamp(NODE.world.now().getEpochSecond())
            .addNames(PoolKind.LEAD)
            .setListed(1)
            .addHolders(1)
            .addEpochs(1)
            .setRecalled(firstItem)
            .setStuck(firstItem)
            .addWorkers(
                PoolWorker.newBuilder()
                    .setId("w")
                    .setIncarnation("i")
                    .setLease(600_000)
                    .setReady(true));
    PoolTable table =
        PoolCodec.INSTANCE.decode(PoolList.newBuilder().addPools(pool).build().toByteArray());
    Key<PoolTable> key =
        new Key<>(NODE.member.config().key() + "/" + kind.plural(), PoolCodec.INSTANCE);
    NODE.await(NODE.create(() -> NODE.store.cas(key, held -> held.merge(table).value())));
  }

  @AfterAll
  static void stop() {
    NODE.close();
  }

  @BeforeEach
  void fill() {
    Ring seen = Views.ring("default", 3, LINE);
    service.with(seen, "a");
    service.put(
        seen,
        service.rings().get(0).leadership(),
        List.of(new RingStatus.Event(Views.NOW, "forgotten", "x", "forgotten by 192.0.2.1")));
    service.with(Views.ring("bare", 3, ""));
    service.with(zoned(), "b");
    service.with(Views.applications("processes", 2, Spread.HOSTS, "w-1@ring-1 w-2@ring-2"));
    service.with(Views.ring("own", 3, "a:ACTIVE:10"));
    service.with(Views.partitions("parts", "0:ACTIVE:a 1:INACTIVE 2:PENDING:b,gone 9:-:x"), seen);
    service.with(Views.partitions("idle", "0:PENDING"), seen);
    service.predecessor = Optional.of(new Predecessor("b", 6, Views.NOW, true));
    service.members.add(
        new MemberStatus(
            "ring-1",
            Views.NOW,
            "127.0.0.1:7946",
            "alive",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(""),
            true));
    service.members.add(
        new MemberStatus(
            "ring-2",
            Views.NOW,
            "127.0.0.2:7946",
            "dead",
            "",
            Views.NOW,
            Views.NOW,
            "",
            Build.parse(""),
            false));
    service.keys.clear();
    service.keys.add(KEY);
    service.gossip = Optional.of(new GossipStatus(3, 0.1, 0.2, 0, "", List.of(MESSAGE)));
  }

  private static Ring zoned() {
    List<Instance> some = Views.instances("a:ACTIVE:10:z1 b:ACTIVE:20:z2 c:ACTIVE:30:z3");
    List<InstanceDesc> entries = some.stream().map(Instance::desc).toList();
    return Ring.of(
        new RingOptions("zoned", 3, true, Duration.ofMinutes(1)),
        RingDesc.of(entries).version(),
        Views.NOW,
        some);
  }

  @Test
  void documentNamesEveryRouteAndNoOther() {
    SortedSet<String> documented = new TreeSet<>();
    document
        .path("paths")
        .forEachEntry((path, methods) ->
            methods.forEachEntry((method, operation) ->
                documented.add(method.toUpperCase(Locale.ROOT) + " " + path)));

    assertThat(documented).isEqualTo(site.router.routes());
  }

  @Test
  void eachOperationNamesTheLowestRoleThatTheRouterAdmits() {
    List<String> wrong = new ArrayList<>();
    Site guarded =
        NODE.site(
            service,
            Accounts.parse(
                "accounts",
                "reader token r %s\nworker token w %s"
                    .formatted(token("reader"), token("worker"))));
    for (String route : site.router.routes()) {
      String[] words = route.split(" ", 2);
      String documented =
          document
              .path("paths")
              .path(words[1])
              .path(words[0].toLowerCase(Locale.ROOT))
              .path("x-role")
              .asString("reader");
      String lowest =
          Stream.of("open", "reader", "worker")
              .filter(role -> admits(guarded, role, words[0], words[1].replaceAll("\\{.*?}", "x")))
              .findFirst()
              .orElse("operator");
      if (!lowest.equals(documented)) {
        wrong.add(route + " is for " + lowest);
      }
    }
    assertThat(wrong).isEmpty();
  }

  private static String token(String role) {
    return role.repeat(6);
  }

  /** The router refuses at once, so a request that takes longer was admitted. */
  private static boolean admits(Site guarded, String role, String method, String path) {
    Map<String, String> headers =
        role.equals("open") ? Map.of() : Map.of("authorization", "Bearer " + token(role));
    var answer = guarded.begin(method, path, headers, "");
    return answer.cancel(false) || !List.of(401, 403).contains(answer.join().status());
  }

  @Test
  void theManualCoversEveryRouteForPrograms() throws IOException {
    String overview = Files.readString(Path.of("../docs/api.md")).split("Consul's API", 2)[0];
    List<String> prefixes =
        Pattern.compile("`(/(?!api`)[^`]+)`")
            .matcher(overview)
            .results()
            .map(it -> it.group(1))
            .toList();
    List<String> paths = new ArrayList<>();
    for (var path : document.path("paths").properties()) {
      for (JsonNode operation : path.getValue()) {
        if (!operation.at("/tags/0").asString().equals("Pages") && !operation.has("deprecated")) {
          paths.add(path.getKey());
        }
      }
    }

    assertThat(paths).isNotEmpty().allMatch(path -> prefixes.stream().anyMatch(path::startsWith));
    assertThat(prefixes).allMatch(prefix -> paths.stream().anyMatch(it -> it.startsWith(prefix)));
  }

  @Test
  @Tag("slow")
  void everyOperationAnswersAsDocumented() {
    SortedSet<String> wrong = new TreeSet<>();
    SortedSet<String> called = new TreeSet<>();
    for (Call call : calls()) {
      fill();
      if (call.target.equals(NOT_READY)) {
        service.notReady.add("starting");
      }
      service.notLive =
          call.target.equals(NOT_LIVE) ? Optional.of("the ring loop hangs") : Optional.empty();
      pairs.status =
          call.target.equals(NO_PAIRS) ? Optional.empty() : Optional.of(FakePairs.pairs());
      String method = call.operation.substring(0, call.operation.indexOf(' '));
      TextResponse response = site.ask(method, call.target, call.headers, call.body);
      called.add(call.operation + " " + response.status());
      check(call, response).forEach(fault -> wrong.add(method + " " + call.target + ": " + fault));
    }

    assertThat(wrong).isEmpty();
    SortedSet<String> neverSeen = documentedAnswers();
    neverSeen.removeAll(called);
    assertThat(neverSeen).isEmpty();
  }

  /** Every status the document names but those that a fake daemon never has: late and busy. */
  private SortedSet<String> documentedAnswers() {
    SortedSet<String> all = new TreeSet<>();
    document
        .path("paths")
        .forEachEntry((path, methods) ->
            methods.forEachEntry((method, operation) ->
                operation
                    .path("responses")
                    .propertyNames()
                    .forEach(status ->
                        all.add(method.toUpperCase(Locale.ROOT) + " " + path + " " + status))));
    all.removeIf(one -> one.endsWith(" 504") || one.endsWith(" 409") || one.endsWith(" default"));
    return all;
  }

  /** What differs from the document. */
  private List<String> check(Call call, TextResponse response) {
    int space = call.operation.indexOf(' ');
    String method = call.operation.substring(0, space).toLowerCase(Locale.ROOT);
    JsonNode operation =
        document.path("paths").path(call.operation.substring(space + 1)).path(method);
    JsonNode answers = operation.path("responses");
    JsonNode answer = answers.path(Integer.toString(response.status()));
    if (answer.isMissingNode()) {
      return List.of("status " + response.status() + " is not documented: " + response.body());
    }
    answer = resolved(answer);
    List<String> faults = new ArrayList<>();
    for (String header : answer.path("headers").propertyNames()) {
      if (!response.headers().containsKey(header)) {
        faults.add("lacks " + header);
      }
    }
    String type = response.headers().getOrDefault("Content-Type", "").replaceAll(";.*", "");
    JsonNode content = answer.path("content");
    if (type.equals("text/event-stream") || type.isEmpty()) {
      boolean known = type.isEmpty() ? content.isEmpty() : content.has(type);
      return known ? List.copyOf(faults) : List.of("type " + type);
    }
    if (!content.has(type)) {
      return List.of("type " + type + " is not documented for " + response.status());
    }
    JsonNode schema = content.path(type).path("schema");
    if (type.endsWith("json")) {
      schema(schema).validate(JSON.readTree(response.body())).stream()
          .map(Error::toString)
          .forEach(faults::add);
    }
    return List.copyOf(faults);
  }

  private JsonNode resolved(JsonNode node) {
    String ref = node.path("$ref").asString("");
    return ref.isEmpty() ? node : document.at(ref.substring(1));
  }

  /** The schema within the document, with no member allowed that it doesn't name. */
  private Schema schema(JsonNode schema) {
    ObjectNode whole = JSON.createObjectNode();
    whole.put("$schema", "https://json-schema.org/draft/2020-12/schema");
    schema.forEachEntry(whole::set);
    whole.set("components", document.path("components").deepCopy());
    close(whole);
    return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12).getSchema(whole);
  }

  private static void close(JsonNode node) {
    if (node instanceof ObjectNode object
        && object.has("properties")
        && !object.has("additionalProperties")) {
      object.put("additionalProperties", false);
    }
    node.forEach(OpenApiTest::close);
  }

  private static void partitionCalls(List<Call> calls) {
    String path = "/api/v1/partition-rings/{name}";
    String ring = "/api/v1/partition-rings/parts";
    Map<String, String> stale = Map.of("if-match", "\"older\"");
    calls.add(new Call("GET /api/v1/partition-rings", "/api/v1/partition-rings"));
    calls.add(new Call("GET " + path, ring));
    calls.add(new Call("GET " + path, ring, Map.of("if-none-match", "*"), ""));
    calls.add(new Call("GET " + path, "/api/v1/partition-rings/nobody"));
    calls.add(new Call("GET " + path + "/partition", ring + "/partition?key=k"));
    calls.add(new Call("GET " + path + "/partition", ring + "/partition"));
    calls.add(
        new Call("GET " + path + "/partition", "/api/v1/partition-rings/idle/partition?token=7"));
    String many = "POST " + path + "/partition";
    calls.add(new Call(many, ring + "/partition", Map.of(), "{\"keys\":[\"a\",\"b\"]}"));
    calls.add(new Call(many, ring + "/partition", Map.of(), "{}"));
    String shard = "GET " + path + "/shuffle-shard";
    calls.add(new Call(shard, ring + "/shuffle-shard?tenant=t&size=2&lookback=12h"));
    calls.add(new Call(shard, ring + "/shuffle-shard?size=2"));
    String ranges = "GET " + path + "/partitions/{partition}/token-ranges";
    calls.add(new Call(ranges, ring + "/partitions/1/token-ranges"));
    calls.add(new Call(ranges, ring + "/partitions/7/token-ranges"));
    calls.add(new Call(ranges, ring + "/partitions/x/token-ranges"));
    String edit = "PUT " + path + "/partitions/{partition}";
    String inactive = "{\"state\":\"inactive\",\"locked\":true}";
    calls.add(new Call(edit, ring + "/partitions/0", Map.of(), inactive));
    calls.add(new Call(edit, ring + "/partitions/0", stale, inactive));
    calls.add(new Call(edit, ring + "/partitions/7", Map.of(), "{\"state\":\"pending\"}"));
    calls.add(new Call(edit, ring + "/partitions/7", Map.of(), inactive));
    calls.add(new Call(edit, ring + "/partitions/0", Map.of(), "{\"state\":\"gone\"}"));
    String remove = "DELETE " + path + "/partitions/{partition}";
    calls.add(new Call(remove, ring + "/partitions/1"));
    calls.add(new Call(remove, ring + "/partitions/1", stale, ""));
    calls.add(new Call(remove, ring + "/partitions/7"));
    String owner = path + "/owners/{id}";
    calls.add(new Call("PUT " + owner, ring + "/owners/c", Map.of(), "{\"partition\":1}"));
    calls.add(new Call("PUT " + owner, ring + "/owners/c", stale, "{\"partition\":1}"));
    calls.add(new Call("PUT " + owner, ring + "/owners/c", Map.of(), "{}"));
    calls.add(new Call("DELETE " + owner, ring + "/owners/a"));
    calls.add(new Call("DELETE " + owner, ring + "/owners/a", stale, ""));
    calls.add(new Call("DELETE " + owner, ring + "/owners/nobody"));
    for (String page : List.of("/partition-ring", "/{name}/partition-ring")) {
      String target = page.replace("{name}", "parts");
      calls.add(new Call("GET " + page, target, Map.of("accept", "text/html"), ""));
      calls.add(new Call("GET " + page, target, Map.of("accept", "application/json"), ""));
      String lock = "action=state_change_lock&locked=true&partition_id=";
      calls.add(new Call("POST " + page, target, FORM, lock + "0"));
      calls.add(new Call("POST " + page, target, FORM, lock + "zero"));
    }
  }

  private void featureCalls(List<Call> calls) {
    for (String call :
        List.of(
            "GET ",
            "POST /begin",
            "POST /begin?holder=h",
            "POST /renew?holder=h",
            "GET ",
            "POST /end?holder=h&exit_code=1",
            "POST /fail?holder=f&exit_code=127",
            "POST /pause",
            "POST /resume",
            "GET ",
            "DELETE ",
            "POST /begin?every=1h")) {
      calls.add(
          new Call(
              call.replace(" ", " /api/v1/jobs/{job}").replaceAll("\\?.*", ""),
              call.replaceAll(".* ", "/api/v1/jobs/j")));
    }
    calls.add(new Call("POST /api/v1/job-table/fold", "/api/v1/job-table/fold"));
    calls.add(new Call("GET " + RING + "/targets/{list}", "/api/v1/rings/default/targets/node"));
    site.postJson("/api/v1/jobs/k/begin?every=1h", "");
    site.postJson("/api/v1/jobs/k/begin?every=2h", "");
    String epoch = JSON.readTree(site.get("/api/v1/jobs/k").body()).at("/runs/0/epoch").asString();
    String stderr = "/api/v1/jobs/{job}/runs/{epoch}/stderr";
    calls.add(new Call("GET " + stderr, "/api/v1/jobs/k/runs/" + epoch + "/stderr"));
    calls.add(new Call("GET " + stderr, "/api/v1/jobs/k/runs/1/stderr"));
    site.postJson("/api/v1/jobs/k/end?lost", "");
    calls.add(new Call("POST /api/v1/jobs/{job}/end", "/api/v1/jobs/k/end?epoch=" + epoch));
    calls.add(new Call("POST /api/v1/etcd/clusters/{id}/accept", "/api/v1/etcd/clusters/b/accept"));
    calls.add(new Call("DELETE /api/v1/maintenance/{node}", "/api/v1/maintenance/none"));
    calls.add(new Call("DELETE /api/v1/maintenance/{node}", "/api/v1/maintenance/away"));
    calls.addAll(poolCalls());
    calls.addAll(electionCalls());
    calls.add(new Call("POST /jobs", "/jobs", FORM, "job=j&action=pause"));
    for (String call :
        List.of(
            "GET /jobs",
            "GET /targets",
            "GET /api/v1/jobs",
            "POST /api/v1/retire",
            "GET /api/v1/snapshot",
            "PUT /api/v1/drain",
            "GET /api/v1/drain",
            "GET /api/v1/drain/check",
            "POST /api/v1/problem-hooks/test",
            "DELETE /api/v1/drain")) {
      calls.add(new Call(call, call.replaceAll(".* ", "")));
    }
    String silence = "/api/v1/silences/host_down?subject=gone";
    for (String body : List.of("{\"for\": \"2h\", \"reason\": \"why\"}", "{\"for\": \"721h\"}")) {
      calls.add(new Call("PUT /api/v1/silences/{code}", silence, Map.of(), body));
    }
    calls.add(new Call("GET /api/v1/silences", "/api/v1/silences"));
    calls.add(new Call("GET /silences", "/silences"));
    calls.addAll(Collections.nCopies(2, new Call("DELETE /api/v1/silences/{code}", silence)));
    calls.add(new Call("POST /silences", "/silences", FORM, "code=job_failing&for=1s"));
    String read = "{\"action\": \"read\", \"transfer\": 1}";
    calls.add(new Call("POST /api/v1/snapshot/{table}", "/api/v1/snapshot/rings", Map.of(), read));
    calls.add(new Call("POST /api/v1/snapshot/{table}", "/api/v1/snapshot/none", Map.of(), read));
    calls.add(new Call("POST /api/v1/snapshot/{table}", "/api/v1/snapshot/rings", Map.of(), "{}"));
    calls.add(new Call("GET " + RING + "/voters", "/api/v1/rings/default/voters"));
    calls.add(new Call("GET " + RING + "/voters", "/api/v1/rings/bare/voters"));
    for (String body : List.of("{\"add\":[\"10.0.0.8\"]}", "{\"add\":1}")) {
      calls.add(
          new Call("POST " + RING + "/voters", "/api/v1/rings/default/voters", Map.of(), body));
    }
    calls.add(new Call("POST " + RING + "/voters", "/api/v1/rings/bare/voters", Map.of(), "{}"));
    for (String action : List.of("/voters/reload", "/voters/force")) {
      calls.add(new Call("POST " + RING + action, "/api/v1/rings/default" + action));
      calls.add(new Call("POST " + RING + action, "/api/v1/rings/bare" + action));
    }
    String registration = RING + "/registrations/{id}";
    String worker = "/api/v1/rings/cache/registrations/w";
    for (String body : List.of("{\"incarnation\":\"a\"}", "{\"incarnation\":\"b\"}", "{}")) {
      calls.add(new Call("PUT " + registration, worker, Map.of(), body));
    }
    for (String query : List.of("", "?incarnation=b", "?incarnation=a")) {
      calls.add(new Call("DELETE " + registration, worker + query));
    }
    calls.add(new Call("GET " + RING, "/api/v1/rings/processes?tokens=true&keyHashes=mixed"));
    calls.add(new Call("GET /owner", "/owner?key=k&ring=own"));
    calls.add(new Call("GET /owner", "/owner?key=k&ring=bare"));
  }

  private List<Call> calls() {
    String ring = "/api/v1/rings/default";
    Map<String, String> stream = Map.of("accept", "text/event-stream");
    Map<String, String> json = Map.of("accept", "application/json");
    Map<String, String> stale = Map.of("if-match", "\"older\"");
    Map<String, String> known = Map.of("if-none-match", "*");
    Map<String, String> html = Map.of("accept", "text/html");
    List<Call> calls = new ArrayList<>();
    calls.add(new Call("GET /api/v1/rings", "/api/v1/rings"));
    calls.add(new Call("GET " + RING, ring));
    calls.add(new Call("GET " + RING, ring + "?tokens=true"));
    calls.add(new Call("GET " + RING, ring + "?index=99&wait=1s"));
    calls.add(new Call("GET " + RING, ring, known, ""));
    calls.add(new Call("GET " + RING, "/api/v1/rings/nobody"));
    calls.add(new Call("GET " + RING + "/instances", ring + "/instances?tokens=true"));
    calls.add(new Call("GET " + RING + "/instances", ring + "/instances", known, ""));
    calls.add(new Call("DELETE " + RING + "/instances", ring + "/instances?unhealthy=true"));
    calls.add(new Call("DELETE " + RING + "/instances", ring + "/instances"));
    calls.add(
        new Call("DELETE " + RING + "/instances", ring + "/instances?unhealthy=true", stale, ""));
    calls.add(new Call("GET " + RING + "/instances/{id}", ring + "/instances/c"));
    calls.add(new Call("GET " + RING + "/instances/{id}", ring + "/instances/c", known, ""));
    calls.add(new Call("GET " + RING + "/instances/{id}", ring + "/instances/x"));
    calls.add(new Call("DELETE " + RING + "/instances/{id}", ring + "/instances/c"));
    calls.add(new Call("DELETE " + RING + "/instances/{id}", ring + "/instances/x"));
    calls.add(new Call("DELETE " + RING + "/instances/{id}", ring + "/instances/b", stale, ""));
    String readOnly = ring + "/instances/a/read-only";
    String put = "PUT " + RING + "/instances/{id}/read-only";
    calls.add(new Call(put, readOnly, Map.of(), "true"));
    calls.add(new Call(put, readOnly, Map.of(), "maybe"));
    calls.add(new Call(put, readOnly, stale, "true"));
    calls.add(new Call(put, ring + "/instances/x/read-only", Map.of(), "true"));
    calls.add(new Call("GET " + RING + "/owners", ring + "/owners?key=k"));
    calls.add(new Call("GET " + RING + "/owners", ring + "/owners?token=5&operation=read"));
    calls.add(new Call("GET " + RING + "/owners", ring + "/owners"));
    calls.add(new Call("GET " + RING + "/owners", "/api/v1/rings/bare/owners?key=k"));
    calls.add(
        new Call("POST " + RING + "/owners", ring + "/owners", Map.of(), "{\"keys\":[\"a\"]}"));
    calls.add(
        new Call(
            "POST " + RING + "/owners",
            "/api/v1/rings/bare/owners",
            Map.of(),
            "{\"keys\":[\"a\"],\"operation\":\"read\"}"));
    calls.add(new Call("POST " + RING + "/owners", ring + "/owners", Map.of(), "{}"));
    String shard = ring + "/shuffle-shard";
    calls.add(new Call("GET " + RING + "/shuffle-shard", shard + "?tenant=t&size=2"));
    calls.add(new Call("GET " + RING + "/shuffle-shard", shard + "?tenant=t&size=2&lookback=12h"));
    calls.add(new Call("GET " + RING + "/shuffle-shard", shard + "?size=2"));
    String ranges = "GET " + RING + "/instances/{id}/token-ranges";
    calls.add(new Call(ranges, "/api/v1/rings/zoned/instances/b/token-ranges"));
    calls.add(new Call(ranges, "/api/v1/rings/zoned/instances/x/token-ranges"));
    String oldPath = "GET " + RING + "/token-ranges/{id}";
    calls.add(new Call(oldPath, "/api/v1/rings/zoned/token-ranges/b"));
    calls.add(new Call(oldPath, "/api/v1/rings/zoned/token-ranges/x"));
    calls.add(new Call("GET " + RING + "/ownership", ring + "/ownership"));
    calls.add(new Call("GET " + RING + "/preview", ring + "/preview"));
    calls.add(new Call("GET " + RING + "/preview", ring + "/preview?add=2"));
    calls.add(new Call("GET " + RING + "/events", ring + "/events"));
    calls.add(new Call("GET " + RING + "/events", ring + "/events", stream, ""));
    calls.add(new Call("GET " + RING + "/leader", ring + "/leader"));
    calls.add(new Call("GET " + RING + "/leader", ring + "/leader?index=99", json, ""));
    calls.add(new Call("GET " + RING + "/leader", "/api/v1/rings/bare/leader"));
    calls.add(new Call("POST " + RING + "/leader/resign", ring + "/leader/resign"));
    calls.add(new Call("POST " + RING + "/leader/resign", ring + "/leader/resign", stale, ""));
    String lease = RING + "/leader/lease";
    calls.add(new Call("POST " + lease, ring + "/leader/lease?holder=h"));
    calls.add(new Call("POST " + lease, ring + "/leader/lease"));
    calls.add(new Call("POST " + lease, "/api/v1/rings/bare/leader/lease?holder=h"));
    calls.add(new Call("DELETE " + lease, ring + "/leader/lease?holder=h"));
    calls.add(new Call("DELETE " + lease, ring + "/leader/lease?holder=nobody"));
    partitionCalls(calls);
    featureCalls(calls);
    calls.add(new Call("GET /api/v1/members", "/api/v1/members"));
    calls.add(
        new Call("GET /api/v1/instances/{id}/other-rings", "/api/v1/instances/a/other-rings"));
    for (String host : List.of("ring-1", "ring-2", "nobody")) {
      calls.add(new Call("DELETE /api/v1/members/{name}", "/api/v1/members/" + host));
    }
    String join = "POST /api/v1/members/join";
    calls.add(
        new Call(join, "/api/v1/members/join", Map.of(), "{\"addresses\":[\"h:1\",\"h:2\"]}"));
    calls.add(new Call(join, "/api/v1/members/join", Map.of(), "{}"));
    calls.add(new Call("POST /api/v1/leave", "/api/v1/leave"));
    calls.add(new Call("GET /api/v1/openapi.json", "/api/v1/openapi.json"));
    calls.add(new Call("GET /api/v1/openapi.json", "/api/v1/openapi.json", known, ""));
    calls.add(new Call("GET /api/v1/health", "/api/v1/health"));
    calls.add(new Call("GET /problems/{type}", "/problems/empty-ring"));
    calls.add(new Call("GET /leader", "/leader"));
    calls.add(new Call("GET /leader", "/leader?ring=zoned"));
    calls.add(new Call("GET /leader", "/leader?ring=bare"));
    calls.add(new Call("GET /live", "/live"));
    calls.add(new Call("GET /live", NOT_LIVE));
    calls.add(new Call("GET /ready", "/ready"));
    calls.add(new Call("GET /ready", NOT_READY));
    calls.add(new Call("GET /metrics", "/metrics"));
    calls.add(new Call("GET /config", "/config"));
    calls.add(new Call("GET /config", "/config", html, ""));
    calls.add(new Call("GET /health", "/health", html, ""));
    calls.add(new Call("GET /sign-in", "/sign-in", html, ""));
    calls.add(new Call("GET /ha", "/ha", html, ""));
    calls.add(new Call("GET /ha", "/ha", json, ""));
    calls.add(new Call("GET /ha", NO_PAIRS, json, ""));
    calls.add(new Call("POST /ha", "/ha", FORM, "cluster=t/prod&elect=b"));
    calls.add(new Call("POST /ha", "/ha", FORM, "cluster=t/prod"));
    calls.add(new Call("POST /ha", "/ha", FORM, "cluster=t/none&forget=true"));
    calls.add(new Call("GET /watch", "/watch?ring=default", stream, ""));
    calls.add(new Call("GET /watch", "/watch?ring=nobody", stream, ""));
    calls.add(new Call("GET /version", "/version"));
    calls.add(new Call("GET /debug/threads", "/debug/threads"));
    calls.add(new Call("GET /", "/", html, ""));
    calls.add(new Call("GET /api", "/api", html, ""));
    for (String path : List.of("/ring", "/{name}/ring")) {
      String target = path.replace("{name}", "default");
      calls.add(new Call("GET " + path, target, html, ""));
      calls.add(new Call("GET " + path, target, json, ""));
      calls.add(new Call("GET " + path, target + "?tokens=false", json, ""));
      calls.add(new Call("POST " + path, target, FORM, "ask=selected&select=c"));
      calls.add(new Call("POST " + path, target, FORM, "forget=c"));
      calls.add(new Call("POST " + path, target, FORM, "forget=nobody"));
      calls.add(new Call("POST " + path, target, FORM, "forget=a&typed=b"));
    }
    calls.add(new Call("GET /memberlist", "/memberlist", html, ""));
    calls.add(new Call("GET /memberlist", "/memberlist?viewKey=collectors/ring"));
    calls.add(new Call("GET /memberlist", "/memberlist?viewKey=none"));
    String deletion = "deleteKey=collectors/ring&typed=";
    calls.add(new Call("POST /memberlist", "/memberlist", FORM, deletion + "collectors/ring"));
    calls.add(new Call("POST /memberlist", "/memberlist", FORM, deletion + "other"));
    calls.add(new Call("POST /memberlist", "/memberlist", FORM, "deleteKey=none"));
    calls.add(new Call("GET /README.md", "/README.md"));
    calls.add(new Call("GET /CHANGELOG.md", "/CHANGELOG.md"));
    calls.add(new Call("GET /LICENSE", "/LICENSE"));
    calls.add(new Call("GET /clients/README.md", "/clients/README.md"));
    calls.add(new Call("GET /docs/{path...}", "/docs/runbooks.md"));
    calls.add(new Call("GET /docs/{path...}", "/docs/monitoring/alerts.yml"));
    calls.add(new Call("GET /docs/{path...}", "/docs/none.md"));
    calls.add(new Call("GET /assets/{file}", "/assets/style.css"));
    calls.add(new Call("GET /assets/{file}", "/assets/none"));
    return calls;
  }

  private static List<Call> poolCalls() {
    String pool = "/api/v1/pools/{pool}";
    String worker = pool + "/workers/{id}";
    Map<String, String> json = Map.of("content-type", "application/json");
    return List.of(
        new Call("PUT " + pool, "/api/v1/pools/p", json, "{\"count\": 2}"),
        new Call("PUT " + pool, "/api/v1/pools/p", json, "{}"),
        new Call("POST " + pool, "/api/v1/pools/p", json, "{\"count\": 2}"),
        new Call("POST " + pool, "/api/v1/pools/p", json, "{}"),
        new Call("PUT " + pool, "/api/v1/pools/p", json, "{\"items\": []}"),
        new Call("PATCH " + pool, "/api/v1/pools/p", json, "{\"add\": [\"a\"]}"),
        new Call("PATCH " + pool, "/api/v1/pools/p", json, "{\"restart\": [\"a\"]}"),
        new Call("PATCH " + pool, "/api/v1/pools/p", json, "{\"add\": [], \"ifMatch\": \"0\"}"),
        new Call("PUT " + pool, "/api/v1/pools/p", json, "{\"count\": 1, \"ifMatch\": \"0\"}"),
        new Call("DELETE " + pool, "/api/v1/pools/p", Map.of("if-match", "\"0\""), ""),
        new Call("PATCH " + pool, "/api/v1/pools/q", json, "{\"add\": [\"a\"]}"),
        new Call("POST " + worker, "/api/v1/pools/p/workers/w", json, "{\"incarnation\": \"i\"}"),
        new Call("POST " + worker, "/api/v1/pools/q/workers/w", json, "{\"incarnation\": \"i\"}"),
        new Call(
            "POST " + worker,
            "/api/v1/pools/p/workers/v",
            json,
            "{\"incarnation\": \"i\", \"seen\": 1}"),
        new Call("POST " + worker, "/api/v1/pools/p/workers/w", json, "{}"),
        new Call("POST " + worker + "/evict", "/api/v1/pools/p/workers/w/evict"),
        new Call("GET " + pool, "/api/v1/pools/stuck"),
        new Call("POST " + worker + "/evict", "/api/v1/pools/stuck/workers/w/evict"),
        new Call(
            "PATCH " + pool,
            "/api/v1/pools/p",
            json,
"""
{"add": [{"name": "a", "data": "{\\"w\\": 1.5, \\"z\\": \\"x\\"}"}],
 "settings": {"joinDelay": "1m", "weightColumn": "w", "zoneColumn": "z"}}
"""),
        new Call("POST " + pool + "/resume", "/api/v1/pools/p/resume"),
        new Call("POST " + pool + "/resume", "/api/v1/pools/q/resume"),
        new Call("POST " + pool + "/pause", "/api/v1/pools/p/pause"),
        new Call("POST " + pool + "/pause", "/api/v1/pools/q/pause"),
        new Call("GET /api/v1/pools", "/api/v1/pools"),
        new Call("GET " + pool, "/api/v1/pools/p"),
        new Call("GET " + pool, "/api/v1/pools/q"),
        new Call("GET " + pool + "/items/{item}", "/api/v1/pools/p/items/a"),
        new Call("GET " + pool + "/items/{item}", "/api/v1/pools/p/items/b"),
        new Call("GET " + pool + "/events", "/api/v1/pools/p/events"),
        new Call("GET " + pool + "/events", "/api/v1/pools/q/events"),
        new Call("GET " + pool + "/upload", "/api/v1/pools/p/upload"),
        new Call("GET /pools", "/pools"),
        new Call("GET /pools/{pool}", "/pools/p"),
        new Call("DELETE " + worker, "/api/v1/pools/p/workers/w?incarnation=i"),
        new Call("DELETE " + pool, "/api/v1/pools/p"),
        new Call("DELETE " + pool, "/api/v1/pools/q"));
  }

  private static List<Call> electionCalls() {
    String election = "/api/v1/elections/{election}";
    String candidate = election + "/candidates/{id}";
    Map<String, String> json = Map.of("content-type", "application/json");
    String first = "{\"incarnation\": \"i\"}";
    return List.of(
        new Call("POST " + candidate, "/api/v1/elections/e/candidates/c", json, first),
        new Call("POST " + candidate, "/api/v1/elections/e/candidates/c", json, "{}"),
        new Call(
            "POST " + candidate,
            "/api/v1/elections/e/candidates/d",
            json,
            "{\"incarnation\": \"i\", \"seen\": 1}"),
        new Call("POST " + candidate, "/api/v1/elections/default/candidates/c", json, first),
        new Call("GET " + election, "/api/v1/elections/e"),
        new Call("GET " + election, "/api/v1/elections/stuck"),
        new Call("GET " + election, "/api/v1/elections/none"),
        new Call("GET /api/v1/elections", "/api/v1/elections"),
        new Call("GET " + election + "/events", "/api/v1/elections/e/events"),
        new Call("GET " + election + "/events", "/api/v1/elections/none/events"),
        new Call("GET /elections", "/elections"),
        new Call("POST " + candidate + "/promote", "/api/v1/elections/e/candidates/c/promote"),
        new Call("POST " + candidate, "/api/v1/elections/stuck/candidates/w", json, first),
        new Call("POST " + candidate + "/promote", "/api/v1/elections/stuck/candidates/w/promote"),
        new Call("POST " + candidate + "/evict", "/api/v1/elections/e/candidates/c/evict"),
        new Call("POST " + candidate + "/evict", "/api/v1/elections/stuck/candidates/w/evict"),
        new Call("DELETE " + election, "/api/v1/elections/stuck"),
        new Call("DELETE " + candidate, "/api/v1/elections/e/candidates/c?incarnation=i"),
        new Call("DELETE " + election, "/api/v1/elections/e"),
        new Call("DELETE " + election, "/api/v1/elections/none"));
  }

  @Test
  void epochsHave64Bits() {
    assertThat(document.findValues("epoch"))
        .isNotEmpty()
        .allSatisfy(schema -> assertThat(schema.path("format").asString("")).isEqualTo("int64"));
  }
}
