-- Follows a ring inside HAProxy, so that a request needs no call to the daemon. See docs/routing.md.
-- The action lua.ring-owner reads txn.key, and sets txn.owner_ip and txn.owner_port. Environment: RING, RING_DAEMON_PORT, RING_DAEMON_TOKEN.
local points = {} -- the tokens of all healthy ACTIVE instances, sorted

local function get(index)
  local socket, token = core.tcp(), os.getenv("RING_DAEMON_TOKEN")
  socket:settimeout(15)
  local answer = socket:connect("127.0.0.1", tonumber(os.getenv("RING_DAEMON_PORT") or 7980))
    and socket:send(("GET /api/v1/rings/%s?tokens=true&wait=10s&index=%s HTTP/1.0\r\nHost: 127.0.0.1\r\n%s\r\n"):format(
      os.getenv("RING") or "default", index, token and "Authorization: Bearer " .. token .. "\r\n" or ""))
    and socket:receive("*a")
  socket:close()
  return answer or ""
end

local function read(json)
  local found = {}
  for address, state, status, tokens in json:gmatch('"address":"(.-)".-"state":"(.-)".-"status":"(.-)".-"tokens":%[(.-)%]') do
    if state == "ACTIVE" and (status == "healthy" or status == "suspect") then
      local ip, port = address:match("^%[?(.-)%]?:(%d+)$")
      for token in tokens:gmatch("%d+") do found[#found + 1] = {token = tonumber(token), ip = ip, port = tonumber(port)} end
    end
  end
  table.sort(found, function(a, b) return a.token < b.token end)
  return found
end

core.register_task(function()
  local index, reported = "", false
  while true do
    local answer = get(index)
    local latest = answer:match("^HTTP/1.. 200") and answer:match("%]}%s*$") and answer:lower():match("x%-ring%-index: (%d+)")
    if latest and latest ~= index then
      local found = read(answer)
      if #found > 0 then points = found end -- a daemon that starts knows nobody yet
    elseif not latest and not reported then
      core.Warning("ring-daemon doesn't send the ring; the last one stays in use. " .. answer:match("[^\r]*"))
    end
    index, reported = latest or "", not latest
    core.msleep(latest and 20 or 500)
  end
end)

local function token_of(key) -- FNV-1a, 32 bits
  local hash = 2166136261
  for i = 1, #key do hash = (hash ~ key:byte(i)) * 16777619 & 0xFFFFFFFF end
  return hash
end

core.register_action("ring-owner", {"http-req"}, function(txn)
  local ring, hash = points, token_of(tostring(txn:get_var("txn.key") or ""))
  local low, high = 1, #ring + 1
  while low < high do
    local middle = (low + high) // 2
    if ring[middle].token > hash then high = middle else low = middle + 1 end
  end
  local owner = ring[low] or ring[1]
  if owner and owner.ip and core.parse_addr(owner.ip) then
    txn:set_var("txn.owner_ip", owner.ip)
    txn:set_var("txn.owner_port", owner.port)
  end
end)

return {token_of = token_of}
