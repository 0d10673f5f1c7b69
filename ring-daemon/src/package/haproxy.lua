-- Follows a ring inside HAProxy, so that a request needs no call to the daemon. See docs/routing.md.
-- The action lua.ring-owner reads txn.key, and sets txn.owner_port and either txn.owner_ip or, for a host name, txn.owner_host.
-- Environment: RING, RING_DAEMON_PORT, RING_DAEMON_TOKEN.

-- A ring is never changed, because a request can run between any two steps of the task that makes the next one. It has:
--   arcs      equal parts of the circle, each an unsorted list of points. HAProxy would serve no request during a table.sort.
--             A point is a token in its upper bits, and a slot in the lower ones.
--   points    how many there are
--   slots     a number for each list of tokens in the arcs, by that list's name. slot_count is the highest.
--   owners    by slot, the address of the instance that has these tokens and serves. Lookups skip the points of other slots.
--   token_of  the hash of keys
--   hashed    whether the daemon sends tokensHash, so that the ring can be followed without its tokens
local SLOT_BITS = 24
local SLOT_MASK = (1 << SLOT_BITS) - 1
local POINTS_PER_ARC = 20 -- in new arcs; they are replaced when they have twice as many
local current -- the last ring in which an instance served
local loading = true -- after a start or reload, requests wait for the first attempt to get the ring, for 5 s at most

local WITH_TOKENS = "?tokens=true&keyHashes=fnv1a,mixed"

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

local function get(suffix) -- the status line, the ring's index and the body
  local port, token = tonumber(os.getenv("RING_DAEMON_PORT") or 7980), os.getenv("RING_DAEMON_TOKEN")
  local path = "/api/v1/rings/" .. (os.getenv("RING") or "default") .. suffix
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

local function owner_of(ring, hash) -- the first token above the hash is in its arc, or in the next one that has an owner
  local arcs, owners, above, nearest, ahead = ring.arcs, ring.owners, hash + 1 << SLOT_BITS, math.maxinteger, false
  local first = hash * #arcs >> 32
  for step = 0, #arcs - 1 do
    local arc = arcs[(first + step) % #arcs + 1]
    for i = 1, #arc do
      local distance = (arc[i] - above) % (1 << 32 + SLOT_BITS)
      if distance < nearest and owners[arc[i] & SLOT_MASK] then nearest, ahead = distance, step > 0 or arc[i] >= above end
    end
    if ahead then break end
  end
  return owners[nearest & SLOT_MASK]
end

-- Labels can have any name, but these patterns can't match them: labels are in no list, and their values are strings.
local HEAD = '[%[,]{"id":"(.-)","address":"(.-)".-"state":"(.-)".-"status":"(.-)"'
local HASH = '.-"tokenCount":(%d+),"tokensHash":"(%x+)"'
local TOKENS = '.-"tokens":(%b[])'

-- The daemon's view, or nil and why not. It lists the instances that have tokens.
local function read(json, with_tokens)
  local name = json:match('"keyHash":"(.-)"') or "fnv1a"
  if not hashes[name] then return nil, "The ring has key_hash " .. name .. ", which this file doesn't know: upgrade it." end
  local view = {token_of = hashes[name], hashed = json:find('"tokensHash":"', 1, true) ~= nil, points = 0, serves = false}
  for id, address, state, status, count, hash, tokens in json:gmatch(HEAD .. (view.hashed and HASH or "()()") .. (with_tokens and TOKENS or "")) do
    if not view.hashed then count, hash = tokens and (#tokens + 7) // 10 or 0, tokens end -- an estimate, and the list as its own name
    local serves = state == "ACTIVE" and (status == "healthy" or status == "suspect")
    if tonumber(count) > 0 then
      view[#view + 1] = {id = id, owner = serves and owner_at(address) or nil, count = tonumber(count), name = hash, tokens = tokens}
      view.points, view.serves = view.points + tonumber(count), view.serves or serves
    end
  end
  return view
end

local function missing_in(ring, view) -- the instances whose tokens the ring lacks; nil if it needs new arcs
  if not ring then return nil end
  local missing, points = {}, ring.points
  for _, instance in ipairs(view) do
    if not ring.slots[instance.name] then missing[#missing + 1], points = instance, points + instance.count end
  end
  -- The points of instances that have left stay, until they are half of all.
  return points <= 2 * math.min(view.points, POINTS_PER_ARC * #ring.arcs) and missing or nil
end

local function next_ring(before, view) -- shares the arcs that get no points with the ring before
  local missing = missing_in(before, view)
  if not missing then
    before, missing = {arcs = {}, points = 0, slots = {}, slot_count = 0}, view
    local empty = {}
    for i = 1, view.points // POINTS_PER_ARC + 1 do before.arcs[i] = empty end
  end
  local shared, count = before.arcs, #before.arcs
  local arcs, slots, slot_count, points = shared, before.slots, before.slot_count, before.points
  if #missing > 0 then
    arcs, slots = table.move(shared, 1, count, 1, {}), {}
    for name, slot in pairs(before.slots) do slots[name] = slot end
  end
  for _, instance in ipairs(missing) do
    slot_count, points = slot_count + 1, points + instance.count
    slots[instance.name] = slot_count
    for digits in instance.tokens:gmatch("%d+") do
      local token = tonumber(digits)
      local at = (token * count >> 32) + 1
      local arc = arcs[at]
      if arc == shared[at] then
        arc = table.move(arc, 1, #arc, 1, {})
        arcs[at] = arc
      end
      arc[#arc + 1] = token << SLOT_BITS | slot_count
    end
  end
  local owners = {}
  for _, instance in ipairs(view) do owners[slots[instance.name]] = instance.owner end
  return {arcs = arcs, points = points, slots = slots, slot_count = slot_count, owners = owners, token_of = view.token_of, hashed = view.hashed}
end

-- Adds the tokens that the current ring lacks to a view. Returns false if the whole ring must be fetched instead.
local function fetch_tokens(view)
  local missing = view.hashed and missing_in(current, view)
  if not missing or #missing > #view // 4 + 1 then return false end
  for _, instance in ipairs(missing) do
    local id = instance.id:gsub("\\(.)", "%1"):gsub("[^%w._-]", function(byte) return ("%%%02X"):format(byte:byte()) end)
    local _, _, body = get("/instances/" .. id .. WITH_TOKENS)
    local _, hash, tokens = body:match("^" .. HASH .. TOKENS)
    if hash ~= instance.name then return false end -- for example, it has changed again or left
    instance.tokens = tokens
  end
  return true
end

-- Waits for a change after the index, and takes it. Returns the new index, or nil and why not.
local function follow(index, with_tokens)
  local status, latest, body = get((with_tokens and WITH_TOKENS or "?loaded=true") .. "&wait=10s&index=" .. index)
  if not (latest and status:match("^HTTP/1.. 200") and body:sub(-8):match("%]}%s*$")) then return nil, status end
  if latest == index then return latest end
  local view, problem = read(body, with_tokens)
  if not view then return nil, problem end
  if not with_tokens and (view.serves or not view.hashed) and not fetch_tokens(view) then return follow("", true) end
  if view.serves then current = next_ring(current, view) end -- a daemon that starts knows nobody yet
  return latest
end

core.register_task(function()
  local index, reported = "", nil
  while true do
    local latest, problem = follow(index, not (current and current.hashed))
    if problem and problem ~= reported then
      core.Warning("ring-daemon doesn't send the ring; the last one stays in use. " .. problem)
    end
    index, reported, loading = latest or "", problem, false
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
