// The handler of the queue `mails`: sends the link with which a customer chooses a new password.

import { Router } from 'express';
import { createTransport } from 'nodemailer';
import { HttpError, setting } from 'service-kit';
import * as z from 'zod';

const Job = z.object({ data: z.object({ email: z.string(), token: z.string() }) });

export function mailRoutes(): Router {
  return Router().post('/jobs/mail', async (request, response) => {
    const { email, token } = Job.parse(request.body).data;
    // This status makes the job a dead letter, where somebody who tries the shop finds the token.
    if (!process.env.SMTP_URL) throw new HttpError(422, 'The variable SMTP_URL is not set.');
    // A browser does not send the part after `#`, so the token is in no log of requests.
    const link = new URL(`/new-password#${token}`, setting('SHOP_URL'));
    await createTransport(process.env.SMTP_URL).sendMail({
      from: { name: 'Orlop Pottery', address: `shop@${link.hostname}` },
      to: { name: '', address: email },
      subject: 'Choose a new password',
      text: `This link works once, for one hour:\n\n${link}\n\nIf you have not asked for it, ignore this mail.`,
    });
    response.sendStatus(204);
  });
}
