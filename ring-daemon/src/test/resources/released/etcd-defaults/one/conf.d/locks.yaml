locks:
  enabled: true
