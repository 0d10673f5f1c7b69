on_problem:
  - command: ["true"]
partition_rings:
  orders:
    partitions: [0]
    min_partition_owners_duration: 1s
    key_hash: mixed
