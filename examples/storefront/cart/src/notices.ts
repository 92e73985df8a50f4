// The handler of the queue `notices`. The edge has no route to it, so only the workers reach it.
//
// The shop shows a notice in the order history. A real one would also send it as a mail here.

import { Router } from 'express';
import * as z from 'zod';
import { type Api, unless } from './api';

const Job = z.object({ data: z.object({ id: z.uuid(), state: z.enum(['placed', 'shipped']) }) });

interface Order {
  address: string;
  totalCents: number;
}

const euros = new Intl.NumberFormat('en', { style: 'currency', currency: 'EUR' });

export function noticeRoutes(api: Api): Router {
  // After status 5xx the worker tries the job again. After 4xx it becomes a dead letter at once.
  return Router().post('/jobs/notice', async (request, response) => {
    const { id, state } = Job.parse(request.body).data;
    const order = await api<Order>(`/orders/${id}`);
    const text =
      state === 'placed'
        ? `Receipt: thank you for your order of ${euros.format(order.totalCents / 100)}.`
        : `Your parcel is on its way to ${order.address}.`;
    // A job can come twice. The unique index then refuses the second notice.
    await api('/notices', { order: id, state, text }).catch(unless(409));
    response.sendStatus(204);
  });
}
