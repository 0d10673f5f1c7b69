on_problem:
  - command: ["true"]
partition_rings:
  orders:
    partitions: [1]
    min_partition_owners_duration: 1s
