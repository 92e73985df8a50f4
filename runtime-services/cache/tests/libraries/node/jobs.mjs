// A flow of jobs with a retry through BullMQ, whose queue must also see its worker.
import assert from 'node:assert/strict';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';

const connection = { url: process.env.REDIS_URL };
const queue = new Queue('sums', { connection });
const events = new QueueEvents('sums', { connection });
const flows = new FlowProducer({ connection });
const worker = new Worker('sums', async (job) => {
  if (job.opts.attempts > 1 && job.attemptsMade === 0) throw new Error('the first attempt fails');
  const children = Object.values(await job.getChildrenValues());
  return children.reduce((sum, value) => sum + value, job.data.value);
}, { connection });
await events.waitUntilReady();

const part = (value, opts) => ({ name: 'part', queueName: 'sums', data: { value }, opts });
const flow = await flows.add({ ...part(1), children: [part(2, { delay: 100 }), part(4, { attempts: 2 })] });
assert.equal(await flow.job.waitUntilFinished(events, 60_000), 7);
assert.equal(await queue.getWorkersCount(), 1);
await Promise.all([worker, flows, events, queue].map((it) => it.close()));
