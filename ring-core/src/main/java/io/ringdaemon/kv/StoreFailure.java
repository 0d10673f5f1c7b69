package io.ringdaemon.kv;

/** Marks the exception of a failed request to etcd or Consul. Its message is meant for users. */
public interface StoreFailure {}
