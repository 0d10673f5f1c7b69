package io.ringdaemon.store.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.ringdaemon.SteppedLoop;
import io.ringdaemon.store.etcd.ClusterTrust;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The lease of a lock, in a fake etcd whose answers each take a second of virtual time. */
@Tag("slow")
class EtcdLeaseTest {
  private static final long TERM = 3;

  private final SteppedLoop loop = new SteppedLoop();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile long termOfReads = TERM; // 0: they fail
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

  private ServerCall.Listener<TxnRequest> read(
      ServerCall<TxnRequest, TxnResponse> call, Metadata headers) {
    if (termOfReads == 0) {
      requests.add("Txn");
      call.close(Status.DEADLINE_EXCEEDED, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    var own = RangeResponse.newBuilder().addKvs(KeyValue.getDefaultInstance());
    var found =
        TxnResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setRaftTerm(termOfReads))
            .addResponses(ResponseOp.newBuilder().setResponseRange(own))
            .addResponses(ResponseOp.newBuilder().setResponseRange(RangeResponse.newBuilder()));
    return this.<TxnRequest, TxnResponse>answer(found.build()).startCall(call, headers);
  }

  @BeforeEach
  void start() throws Exception {
    var granted = LeaseGrantResponse.newBuilder().setID(7).build();
    var header = ResponseHeader.newBuilder().setRaftTerm(TERM);
    var renewed = LeaseKeepAliveResponse.newBuilder().setTTL(5).setHeader(header).build();
    var leases =
        ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
            .addMethod(LeaseGrpc.getLeaseGrantMethod(), answer(granted))
            .addMethod(LeaseGrpc.getLeaseKeepAliveMethod(), answer(renewed))
            .addMethod(
                LeaseGrpc.getLeaseRevokeMethod(), answer(LeaseRevokeResponse.getDefaultInstance()));
    var keys =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(KVGrpc.getPutMethod(), answer(PutResponse.getDefaultInstance()))
            .addMethod(KVGrpc.getTxnMethod(), this::read);
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    etcd = server.addService(leases.build()).addService(keys.build()).build().start();
    backend = new EtcdBackend(EtcdKvStoreTest.config(etcd.getPort()), new ClusterTrust());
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

  /** A leader of etcd that hangs confirms renewals. Reads fail, or its successor answers them. */
  @ParameterizedTest
  @ValueSource(longs = {0, TERM + 1})
  void aRenewalThatNoMajorityConfirmsExtendsNothing(long term) {
    termOfReads = term;
    long start = loop.nanoTime();
    loop.execute(() -> lock.acquire(() -> {}));

    loop.until("it renews again", () -> Collections.frequency(requests, "LeaseKeepAlive") > 1);

    assertThat(Duration.ofNanos(lock.heldUntil() - start)).hasMillis(4_500);
  }

  @Test
  void aLeaseThatIsGrantedAfterTheReleaseIsRevoked() {
    loop.execute(() -> lock.acquire(() -> {}));
    loop.execute(lock::release);
    loop.until("the grant is handled", () -> requests.size() > 1);
    assertThat(requests).containsExactly("LeaseGrant", "LeaseRevoke");
  }
}
