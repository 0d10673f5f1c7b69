-- Follows a ring inside HAProxy, so that a request needs no call to the daemon. See docs/routing.md.
-- The action lua.ring-owner reads txn.key, and sets txn.owner_ip and txn.owner_port. Environment: RING, RING_DAEMON_PORT, RING_DAEMON_TOKEN.
local points = {} -- the tokens of all healthy ACTIVE instances, sorted, and the ring's token_of

local hashes = {} -- by the ring's key_hash

function hashes.fnv1a(key) -- 32 bits
  local hash = 2166136261
  for i = 1, #key do hash = (hash ~ key:byte(i)) * 16777619 & 0xFFFFFFFF end
  return hash
end

function hashes.mixed(key) -- FNV-1a 64, the last step of MurmurHash3, and of that the lower 32 bits
  local hash = 0xcbf29ce484222325
  for i = 1, #key do hash = (hash ~ key:byte(i)) * 0x100000001b3 end
  hash = (hash ~ hash >> 33) * 0xff51afd7ed558ccd
  hash = (hash ~ hash >> 33) * 0xc4ceb9fe1a85ec53
  return (hash ~ hash >> 33) & 0xFFFFFFFF
end

local function get(index) -- the status line, the ring's index and the body
  local port, token = tonumber(os.getenv("RING_DAEMON_PORT") or 7980), os.getenv("RING_DAEMON_TOKEN")
  local path = ("/api/v1/rings/%s?tokens=true&keyHashes=fnv1a,mixed&wait=10s&index=%s"):format(os.getenv("RING") or "default", index)
  if core.httpclient then -- since HAProxy 2.5. A socket of 2.6 stalls at answers that are larger than its buffer, 16 KiB.
    local answer = core.httpclient():get{url = "http://127.0.0.1:" .. port .. path, timeout = 15000, headers = {authorization = token and {"Bearer " .. token}}}
    local latest = answer.headers and answer.headers["x-ring-index"]
    return ("HTTP/1.1 %s %s"):format(answer.status, answer.reason), latest and latest[0], answer.body or ""
  end
  local socket = core.tcp()
  socket:settimeout(15)
  local answer = socket:connect("127.0.0.1", port)
    and socket:send(("GET %s HTTP/1.0\r\nHost: 127.0.0.1\r\n%s\r\n"):format(path, token and "Authorization: Bearer " .. token .. "\r\n" or ""))
    and socket:receive("*a") or ""
  socket:close()
  return answer:match("[^\r]*"), answer:lower():match("x%-ring%-index: (%d+)"), answer
end

local function read(json) -- the points, or nil and why not
  local name = json:match('"keyHash":"(.-)"') or "fnv1a" -- older daemons don't name it
  if not hashes[name] then return nil, "The ring has key_hash " .. name .. ", which this file doesn't know: upgrade it." end
  local found = {token_of = hashes[name]}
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
  local index, reported = "", nil
  while true do
    local status, latest, body = get(index)
    local found, problem
    if not (latest and status:match("^HTTP/1.. 200") and body:match("%]}%s*$")) then
      problem = status
    elseif latest ~= index then
      found, problem = read(body)
    end
    if found and #found > 0 then points = found end -- a daemon that starts knows nobody yet
    if problem and problem ~= reported then
      core.Warning("ring-daemon doesn't send the ring; the last one stays in use. " .. problem)
    end
    index, reported = problem and "" or latest, problem
    core.msleep(problem and 500 or 20)
  end
end)

core.register_action("ring-owner", {"http-req"}, function(txn)
  local ring = points
  if #ring == 0 then return end
  local hash = ring.token_of(tostring(txn:get_var("txn.key") or ""))
  local low, high = 1, #ring + 1
  while low < high do
    local middle = (low + high) // 2
    if ring[middle].token > hash then high = middle else low = middle + 1 end
  end
  local owner = ring[low] or ring[1]
  if owner.ip and core.parse_addr(owner.ip) then
    txn:set_var("txn.owner_ip", owner.ip)
    txn:set_var("txn.owner_port", owner.port)
  end
end)

return {read = read}
