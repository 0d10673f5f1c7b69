/**
 * The client for etcd, and all code that uses jetcd or gRPC. It has a class loader of its own
 * ({@code EtcdLoader}), so no other package may import it.
 */
@NullMarked
package io.ringdaemon.store.etcd.client;

import org.jspecify.annotations.NullMarked;
