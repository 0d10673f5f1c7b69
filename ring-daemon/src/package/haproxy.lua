-- Follows a ring inside HAProxy, so that a request needs no call to the daemon. See docs/routing.md.
-- The action lua.ring-owner reads txn.key, and sets txn.owner_port and either txn.owner_ip or, for a host name, txn.owner_host.
-- Environment: RING, RING_DAEMON_PORT, RING_DAEMON_TOKEN.

-- A point is a token of a healthy ACTIVE instance in its upper bits, and that instance's place in owners in the lower ones.
local OWNER_BITS = 24
local current -- the last ring with points: its arcs, owners and token_of, and the tokens as text
local loading = true -- after a start or reload, requests wait for the first attempt to get the ring, for 5 s at most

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

local function owner_at(address) -- not by core.parse_addr, which blocks while it looks up a name
  local host, port = address:match("^%[?(.-)%]?:(%d+)$")
  if not host then return {} end
  return {[(host:find(":") or host:find("^[%d.]+$")) and "ip" or "host"] = host, port = tonumber(port)}
end

-- Cuts the circle into equal arcs of about 20 points. Nothing is sorted, because HAProxy serves no request during a table.sort.
local function arcs_of(token_lists, characters)
  local arcs, count = {}, characters // 200 + 1
  for i = 1, count do arcs[i] = {} end
  for owner, tokens in ipairs(token_lists) do
    for digits in tokens:gmatch("%d+") do
      local token = tonumber(digits)
      local arc = arcs[(token * count >> 32) + 1]
      arc[#arc + 1] = token << OWNER_BITS | owner
    end
  end
  return arcs
end

local function owner_of(ring, hash) -- the first token above the hash is in its arc, or in the next one that isn't empty
  local arcs, above, nearest = ring.arcs, hash + 1 << OWNER_BITS, math.maxinteger
  local first = hash * #arcs >> 32
  for step = 0, #arcs do
    local arc = arcs[(first + step) % #arcs + 1]
    for i = 1, #arc do
      local distance = (arc[i] - above) % (1 << 32 + OWNER_BITS)
      if distance < nearest then nearest = distance end
    end
    if step > 0 and #arc > 0 then break end
  end
  return ring.owners[nearest % (1 << OWNER_BITS)]
end

local function read(json) -- the ring, or nil and why not
  local name = json:match('"keyHash":"(.-)"') or "fnv1a" -- older daemons don't name it
  if not hashes[name] then return nil, "The ring has key_hash " .. name .. ", which this file doesn't know: upgrade it." end
  local owners, token_lists = {}, {}
  for address, state, status, tokens in json:gmatch('"address":"(.-)".-"state":"(.-)".-"status":"(.-)".-"tokens":(%b[])') do
    if state == "ACTIVE" and (status == "healthy" or status == "suspect") then
      table.insert(owners, owner_at(address))
      table.insert(token_lists, tokens)
    end
  end
  local tokens = table.concat(token_lists, ";")
  local arcs = current and current.tokens == tokens and current.arcs or arcs_of(token_lists, #tokens)
  return {arcs = arcs, owners = owners, token_of = hashes[name], tokens = tokens}
end

core.register_task(function()
  local index, reported = "", nil
  while true do
    local status, latest, body = get(index)
    local found, problem
    if not (latest and status:match("^HTTP/1.. 200") and body:sub(-8):match("%]}%s*$")) then
      problem = status
    elseif latest ~= index then
      found, problem = read(body)
    end
    if found and found.tokens:find("%d") then current = found end -- a daemon that starts knows nobody yet
    if problem and problem ~= reported then
      core.Warning("ring-daemon doesn't send the ring; the last one stays in use. " .. problem)
    end
    index, reported, loading = problem and "" or latest, problem, false
    core.msleep(problem and 500 or 20)
  end
end)

core.register_task(function()
  core.msleep(5000)
  loading = false
end)

core.register_action("ring-owner", {"http-req"}, function(txn)
  while loading do core.msleep(20) end
  local ring = current
  if not ring then return end
  local owner = owner_of(ring, ring.token_of(tostring(txn:get_var("txn.key") or "")))
  if owner.ip then txn:set_var("txn.owner_ip", owner.ip) end
  if owner.host then txn:set_var("txn.owner_host", owner.host) end
  if owner.port then txn:set_var("txn.owner_port", owner.port) end
end)

return {read = read}
