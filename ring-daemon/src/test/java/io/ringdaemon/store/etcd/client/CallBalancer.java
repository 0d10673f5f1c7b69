package io.ringdaemon.store.etcd.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;

/** A balancer that chooses a member for each call: one for all watches, and one for the rest. */
final class CallBalancer extends HandlerRegistry implements AutoCloseable {
  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try {
            return message.readAllBytes();
          } catch (IOException broken) {
            throw new UncheckedIOException(broken);
          }
        }
      };

  private final AtomicInteger watches = new AtomicInteger();
  private final ManagedChannel forWatches;
  private final ManagedChannel forTheRest;
  private final Server server;

  CallBalancer(int portForWatches, int portForTheRest) throws IOException {
    forWatches = channel(portForWatches);
    forTheRest = channel(portForTheRest);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .fallbackHandlerRegistry(this)
            .build()
            .start();
  }

  private static ManagedChannel channel(int port) {
    return NettyChannelBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .usePlaintext()
        .build();
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  /** How many have begun. */
  int watches() {
    return watches.get();
  }

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
    MethodDescriptor<byte[], byte[]> method =
        MethodDescriptor.newBuilder(BYTES, BYTES)
            .setFullMethodName(name)
            .setType(MethodDescriptor.MethodType.UNKNOWN)
            .build();
    boolean isWatch = name.endsWith("/Watch");
    watches.addAndGet(isWatch ? 1 : 0);
    ManagedChannel member = isWatch ? forWatches : forTheRest;
    return ServerMethodDefinition.create(
        method, (in, headers) -> forward(in, headers, member.newCall(method, CallOptions.DEFAULT)));
  }

  private static ServerCall.Listener<byte[]> forward(
      ServerCall<byte[], byte[]> in, Metadata headers, ClientCall<byte[], byte[]> out) {
    out.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata ofAnswer) {
            in.sendHeaders(ofAnswer);
          }

          @Override
          public void onMessage(byte[] answer) {
            in.sendMessage(answer);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            in.close(status, trailers);
          }
        },
        headers);
    in.request(Integer.MAX_VALUE);
    out.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        out.sendMessage(request);
      }

      @Override
      public void onHalfClose() {
        out.halfClose();
      }
    };
  }

  @Override
  public void close() {
    server.shutdownNow();
    forWatches.shutdownNow();
    forTheRest.shutdownNow();
  }
}
