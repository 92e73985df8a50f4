-- Counts the jobs in some queues of one library. It only reads.
--
-- A script sees all keys at one moment, so it misses no job that moves between two of them. And the jobs, with
-- their users' data, stay on the server. The arguments are the library, the prefix of its keys, the cursor of the
-- search for its queues, and the names of the queues.
--
-- luacheck: read globals ARGV cjson redis

-- Only a running worker moves delayed jobs to their queue, and its pod needs time to start.
local START_SECS = 30
-- The server does nothing else while a script runs, so each search through jobs has limits.
local ENTRIES_MAX, BYTES_MAX, BATCH = 1000, 2 ^ 20, 10
local NAMES_MAX, KEYS_PER_SEARCH = 100, 1000

local prefix, cursor = ARGV[2], ARGV[3]
local now = tonumber(redis.call('TIME')[1])
local queues, running_jobs, found, needs_worker = {}, {}, {}, false
local lacks_scheduler, has_workers = false, false
for index = 4, #ARGV do
  queues[ARGV[index]] = { exists = false, waiting = 0, running = 0 }
end

local function call(command, key, ...)
  return redis.call(command, prefix .. key, ...)
end

local function has(key)
  return call('EXISTS', key) == 1
end

-- Lua would write a large number with an exponent, and lose digits.
local function score(number)
  return string.format('%.0f', number)
end

local function object(value)
  return type(value) == 'table' and value or {}
end

local function decode(text)
  return object(select(2, pcall(cjson.decode, text)))
end

local function add_running(ids, scope)
  for _, id in ipairs(ids) do
    if #running_jobs < ENTRIES_MAX then
      table.insert(running_jobs, redis.sha1hex(scope .. id):sub(1, 12))
    end
  end
end

local function add_found(name)
  if name and (queues[name] or #found < NAMES_MAX) then
    table.insert(found, name:sub(1, 255))
  end
end

-- For a sorted set of one queue whose scores are times, in this many units for each second. Returns the number of
-- jobs that are due.
local function add_delayed(queue, key, units)
  local due = call('ZCOUNT', key, '-inf', score(now * units))
  queue.waiting = queue.waiting + due
  needs_worker = needs_worker or call('ZCOUNT', key, '-inf', score((now + START_SECS) * units)) > 0
  return due
end

-- Returns a function that decodes entries until the limits are reached. The further entries may be jobs of these
-- queues, so one worker has to run then.
local function limited_decoder()
  local entries, bytes = 0, 0
  return function(text)
    entries, bytes = entries + 1, bytes + #text
    if entries <= ENTRIES_MAX and bytes <= BYTES_MAX then
      return decode(text)
    end
    needs_worker = true
  end
end

-- Visits the entries of a hash. Returns whether they were all within the limits.
local function each_in_hash(key, decoder, visit)
  local position = '0'
  repeat
    local page = call('HSCAN', key, position, 'COUNT', BATCH)
    for index = 1, #page[2], 2 do
      local entry = decoder(page[2][index + 1])
      if not entry then
        return false
      end
      visit(entry, page[2][index])
    end
    position = page[1]
  until position == '0'
  return true
end

-- One step of the search through all keys. It visits them without the prefix.
local function search_keys(pattern, visit)
  local page = redis.call('SCAN', cursor, 'MATCH', prefix:gsub('%p', '\\%0') .. pattern, 'COUNT', KEYS_PER_SEARCH)
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    visit(key:sub(#prefix + 1))
  end
end

-- One step of the search through the set `queues`, whose members have this text before the name.
local function search_members(before)
  local page = call('SSCAN', 'queues', cursor, 'COUNT', NAMES_MAX)
  cursor = page[1]
  for _, member in ipairs(page[2]) do
    add_found(member:sub(#before + 1))
  end
end

local bull, sidekiq, celery, rq = {}, {}, {}, {}

function bull.count()
  for name, queue in pairs(queues) do
    queue.exists = has(name .. ':id') or has(name .. ':meta') or has(name .. ':stalled-check')
    queue.running = call('LLEN', name .. ':active')
    add_running(call('LRANGE', name .. ':active', -1, -1), name)
    queue.is_paused = has(name .. ':meta-paused') or call('HEXISTS', name .. ':meta', 'paused') == 1
    -- Before version 5, BullMQ puts a marker for delayed jobs into the list.
    local markers = (call('LINDEX', name .. ':wait', -1) or ''):find('^0:') and 1 or 0
    queue.waiting = call('LLEN', name .. ':wait') - markers + call('ZCARD', name .. ':prioritized')
    if queue.is_paused then
      queue.waiting = queue.waiting + call('LLEN', name .. ':paused')
    else
      -- A score has milliseconds, and twelve further bits for the order of the jobs.
      add_delayed(queue, name .. ':delayed', 1000 * 2 ^ 12)
    end
  end
end

-- A pattern of Redis has no alternatives. This one matches both endings and few other keys.
function bull.search()
  search_keys('*:[im][de]*', function(key)
    add_found(key:match('^(.+):id$') or key:match('^(.+):meta$'))
  end)
end

-- All queues share the sets of scheduled and of failed jobs.
function sidekiq.add_delayed(key)
  local decoder, offset = limited_decoder(), 0
  repeat
    local page = call('ZRANGEBYSCORE', key, '-inf', now + START_SECS, 'WITHSCORES', 'LIMIT', offset, BATCH)
    for index = 1, #page, 2 do
      local job = decoder(page[index])
      if not job then
        return
      end
      local queue = queues[job.queue]
      if queue then
        needs_worker = true
        queue.waiting = queue.waiting + (tonumber(page[index + 1]) <= now and 1 or 0)
      end
    end
    offset = offset + BATCH
  until #page == 0
end

-- Each process stores its queues and its running jobs. They expire a minute after it was killed.
function sidekiq.add_process(process, decoder)
  local info = decode(call('HGET', process, 'info'))
  local names, is_ours = object(info.queues), false
  for _, capsule in pairs(object(info.capsules)) do
    for name in pairs(object(object(capsule).weights)) do
      table.insert(names, name)
    end
  end
  for _, name in ipairs(names) do
    if queues[name] then
      queues[name].exists, is_ours = true, true
    end
  end
  local function add(work, thread)
    local queue = queues[work.queue]
    if queue then
      queue.running = queue.running + 1
      add_running({ thread .. tostring(work.run_at) }, process)
    end
  end
  -- Sidekiq 6.4 has the second name.
  return not is_ours or each_in_hash(process .. (has(process .. ':work') and ':work' or ':workers'), decoder, add)
end

function sidekiq.count()
  for name, queue in pairs(queues) do
    queue.exists = call('SISMEMBER', 'queues', name) == 1
    queue.waiting = call('LLEN', 'queue:' .. name)
  end
  sidekiq.add_delayed('schedule')
  sidekiq.add_delayed('retry')
  local decoder = limited_decoder()
  for _, process in ipairs(call('SRANDMEMBER', 'processes', ENTRIES_MAX)) do
    if not sidekiq.add_process(process, decoder) then
      -- Any of the jobs that were not read may be a long one.
      return add_running({ 'unread' }, '')
    end
  end
end

function sidekiq.search()
  search_members('')
end

function celery.count()
  for name, queue in pairs(queues) do
    queue.exists = has('_kombu.binding.' .. name)
    queue.waiting = call('LLEN', name)
    -- Each priority has a list. The first separator is the default, and Celery's manual suggests the second.
    for _, separator in ipairs({ '\6\22', ':' }) do
      for priority = 1, 9 do
        local length = redis.pcall('LLEN', prefix .. name .. separator .. priority)
        -- An error means that the application has a key of its own with this name.
        queue.waiting = queue.waiting + (tonumber(length) or 0)
      end
    end
  end
  -- Tasks that workers have taken, each with its exchange and its routing key. A delayed task waits in the memory of
  -- a worker, and returns to the queue when that stops. So it needs one worker, and more would not help.
  each_in_hash('unacked', limited_decoder(), function(entry)
    local queue = queues[entry[3]] or queues[entry[2]]
    if queue and type(object(object(entry[1]).headers).eta) == 'string' then
      needs_worker = true
    elseif queue then
      queue.waiting = queue.waiting + 1
    end
  end)
end

function celery.search()
  search_keys('_kombu.binding.*', function(key)
    if call('TYPE', key).ok == 'set' and not (key:find('pidbox$') or key:find('celeryev$')) then
      for _, binding in ipairs(call('SRANDMEMBER', key, NAMES_MAX)) do
        add_found(binding:match('\6\22([^\6]+)$') or binding:match('::(.+)$'))
      end
    end
  end)
end

function rq.count()
  for name, queue in pairs(queues) do
    local list, started = 'queue:' .. name, 'wip:' .. name
    queue.exists = call('SISMEMBER', 'queues', prefix .. list) == 1 or has('workers:' .. name)
    queue.is_paused = has('suspended')
    queue.waiting = call('LLEN', list)
    local due = add_delayed(queue, 'scheduled:' .. name, 1)
    if due > 0 and not queue.is_paused and not has('scheduler-lock:' .. name) then
      lacks_scheduler, has_workers = true, has_workers or has('workers:' .. name)
    end
    -- The score of a started job is the time at which it counts as abandoned.
    queue.running = call('ZCOUNT', started, now, '+inf')
    add_running(call('ZRANGEBYSCORE', started, now, '+inf', 'LIMIT', 0, ENTRIES_MAX), name)
    -- Only a worker recovers the jobs that a killed one has left in these keys.
    needs_worker = needs_worker or has(started) or has(list .. ':intermediate') or has('ready:' .. name)
  end
  needs_worker = needs_worker and not has('suspended')
end

function rq.search()
  search_members(prefix .. 'queue:')
end

local library = ({ bull = bull, sidekiq = sidekiq, celery = celery, rq = rq })[ARGV[1]]
library.count()

local numbers, is_complete = {}, true
for index = 4, #ARGV do
  local queue = queues[ARGV[index]]
  local exists = queue.exists or queue.waiting + queue.running > 0
  table.insert(numbers, { exists and 1 or 0, queue.is_paused and 1 or 0, queue.waiting, queue.running })
  is_complete = is_complete and exists
end
if not is_complete then
  library.search()
end

-- A hosted server may refuse this command. Its policy is unknown then.
local evicts_jobs = tostring(redis.pcall('INFO', 'memory')):find('maxmemory_policy:allkeys', 1, true)
local scheduler = { lacks_scheduler and 1 or 0, has_workers and 1 or 0 }
return { numbers, running_jobs, needs_worker and 1 or 0, scheduler, evicts_jobs and 1 or 0, cursor, found }
