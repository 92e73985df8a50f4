# The cache store of Rails, which also keeps its sessions.
require 'active_support'
require 'active_support/cache'

errors = ->(exception:, **) { raise exception }
cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: ENV.fetch('REDIS_URL'), error_handler: errors)
cache.write_multi({ 'page:a' => 1, 'page:b' => 2, 'other' => 3 })
raise 'read_multi' unless cache.read_multi('page:a', 'page:b').values == [1, 2]
cache.delete_matched('page:*')
raise 'delete_matched' unless cache.read('page:a').nil? && cache.read('other') == 3
cache.clear
raise 'clear' unless cache.read('other').nil?
