# Jobs in two queues through Sidekiq, whose process must also send its heartbeat.
require 'sidekiq'
require 'sidekiq/api'
require 'timeout'

class Count
  include Sidekiq::Worker
  def perform(amount) = Sidekiq.redis { |redis| redis.incrby('total', amount) }
end

if $PROGRAM_NAME == __FILE__
  worker = spawn('/usr/bin/sidekiq', '-r', File.expand_path(__FILE__), '-t', '1', '-q', 'default', '-q', 'mail')
  begin
    Count.perform_async(3)
    Count.set(queue: 'mail').perform_async(4)
    Timeout.timeout(60) do
      sleep 0.1 until Sidekiq.redis { |redis| redis.get('total') } == '7' && Sidekiq::ProcessSet.new.size == 1
    end
    raise 'INFO lacks the memory' unless Sidekiq.redis_info.key?('used_memory_human')
  ensure
    Process.kill('TERM', worker)
    Process.wait(worker)
  end
end
