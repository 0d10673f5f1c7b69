package io.ringdaemon.web.consul;

import io.ringdaemon.web.LockService;
import io.ringdaemon.web.Service;
import io.ringdaemon.web.http.Access;
import io.ringdaemon.web.http.HttpHandler;
import io.ringdaemon.web.http.Request;
import io.ringdaemon.web.http.Response;
import io.ringdaemon.web.http.Router;
import java.util.function.Function;

/** The paths of Consul's API that lock clients use. Workers may hold locks. */
public final class ConsulRoutes {
  private ConsulRoutes() {}

  public static void add(Router router, Service service, LockService locks) {
    LockQueries queries = new LockQueries(service, locks);
    KeyApi keys = new KeyApi(queries);
    SessionApi sessions = new SessionApi(service, queries);
    AgentApi agent = new AgentApi(service, queries);
    router
        .get("/v1/kv/{key...}", keys::get)
        .on("PUT", "/v1/kv/{key...}", Access.WORK, keys::put)
        .on("DELETE", "/v1/kv/{key...}", Access.WORK, keys::delete)
        .on("PUT", "/v1/txn", Access.WORK, new TransactionApi(queries)::execute)
        .on("PUT", "/v1/session/create", Access.WORK, sessions::create)
        .on("PUT", "/v1/session/destroy/{id...}", Access.WORK, sessions::destroy)
        .on("PUT", "/v1/session/renew/{id...}", Access.WORK, sessions::renew)
        .get("/v1/session/info/{id...}", sessions::info)
        .get("/v1/session/node/{node...}", sessions::ofNode)
        .get("/v1/session/list", sessions::list)
        .get("/v1/agent/self", now(agent::self))
        .get("/v1/agent/members", now(agent::members))
        .get("/v1/agent/checks", now(agent::nothing))
        .get("/v1/agent/services", now(agent::nothing))
        .get("/v1/status/leader", now(agent::leader))
        .get("/v1/status/peers", now(agent::peers))
        .get("/v1/catalog/datacenters", now(agent::datacenters))
        .get("/v1/catalog/nodes", agent::nodes)
        .get("/v1/catalog/services", agent::services)
        .get("/v1/catalog/service/{service}", agent::serviceNodes)
        .get("/v1/event/list", agent::emptyList)
        .get("/v1/health/checks/{service}", agent::emptyList)
        .get("/v1/health/state/{state}", agent::checksInState)
        .get("/v1/health/node/{node}", agent::nodeHealth)
        .get("/v1/health/service/{service}", agent::serviceHealth);
  }

  private static HttpHandler now(Function<Request, Response> answer) {
    return request -> answer.apply(request).now();
  }
}
