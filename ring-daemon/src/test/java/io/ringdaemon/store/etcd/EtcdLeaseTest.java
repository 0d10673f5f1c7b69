package io.ringdaemon.store.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.PutResponse;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.ringdaemon.SteppedLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lease of a lock, in a fake etcd whose answers each take a second of virtual time. */
@Tag("slow")
class EtcdLeaseTest {
  private final SteppedLoop loop = new SteppedLoop();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private Server etcd;
  private EtcdBackend backend;
  private EtcdLock lock;

  private <Q, A> ServerCallHandler<Q, A> answer(A answer) {
    return (call, headers) -> {
      requests.add(call.getMethodDescriptor().getBareMethodName());
      loop.standStill(Duration.ofSeconds(1));
      call.sendHeaders(new Metadata());
      call.sendMessage(answer);
      call.close(Status.OK, new Metadata());
      return new ServerCall.Listener<>() {};
    };
  }

  @BeforeEach
  void start() throws Exception {
    var granted = LeaseGrantResponse.newBuilder().setID(7).build();
    var renewed = LeaseKeepAliveResponse.newBuilder().setTTL(5).build();
    var leases =
        ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
            .addMethod(LeaseGrpc.getLeaseGrantMethod(), answer(granted))
            .addMethod(LeaseGrpc.getLeaseKeepAliveMethod(), answer(renewed))
            .addMethod(
                LeaseGrpc.getLeaseRevokeMethod(), answer(LeaseRevokeResponse.getDefaultInstance()));
    var keys =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(KVGrpc.getPutMethod(), answer(PutResponse.getDefaultInstance()));
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    etcd = server.addService(leases.build()).addService(keys.build()).build().start();
    backend = new EtcdBackend(EtcdKvStoreTest.config(etcd.getPort()));
    // The lock gives each request two seconds of real time, too few to load the classes it needs.
    backend.client().getLeaseClient().keepAliveOnce(1).join();
    backend.client().getKVClient().put(EtcdClient.bytes("warm"), EtcdClient.bytes("up")).join();
    requests.clear();
    lock = new EtcdLock(loop.world(), backend, "lock/", "me");
  }

  @AfterEach
  void stop() {
    backend.close();
    etcd.shutdownNow();
  }

  @Test
  void aLeaseCountsFromTheRequestThatGrantedOrRenewedIt() {
    long start = loop.nanoTime();
    loop.execute(() -> lock.acquire(() -> {}));
    loop.until("it is granted", () -> lock.heldUntil() > loop.nanoTime());
    long granted = lock.heldUntil();
    assertThat(Duration.ofNanos(granted - start)).hasMillis(4_500);

    loop.until("it is renewed", () -> lock.heldUntil() != granted);
    assertThat(Duration.ofNanos(lock.heldUntil() - granted)).hasSeconds(2); // grant and put
  }

  @Test
  void aLeaseThatIsGrantedAfterTheReleaseIsRevoked() {
    loop.execute(() -> lock.acquire(() -> {}));
    loop.execute(lock::release);
    loop.until("the grant is handled", () -> requests.size() > 1);
    assertThat(requests).containsExactly("LeaseGrant", "LeaseRevoke");
  }
}
