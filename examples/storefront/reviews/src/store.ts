import { MongoClient } from 'mongodb';
import { setting, span } from 'service-kit';
import type { Draft, Review } from '../ui/review';

interface Stored extends Draft {
  product: string;
  user: string;
  writtenAt: Date;
}

/** A product page shows this many reviews. */
const NEWEST = 20;

// By default, the driver waits without a limit for a free connection and for an answer.
const client = new MongoClient(setting('MONGODB_URI'), {
  // MongoDB has a thread for each connection. The default of 100 makes a slow primary miss its heartbeats.
  maxPoolSize: 5,
  connectTimeoutMS: 2000,
  serverSelectionTimeoutMS: 15_000,
  waitQueueTimeoutMS: 15_000,
  socketTimeoutMS: 15_000,
});
const reviews = client.db().collection<Stored>('reviews');

export async function createIndexes(): Promise<void> {
  await reviews.createIndex({ product: 1, user: 1 }, { unique: true });
  await reviews.createIndex({ product: 1, writtenAt: -1, stars: 1 });
}

export async function save(product: string, user: string, draft: Draft): Promise<void> {
  const change = { $set: { ...draft, writtenAt: new Date() } };
  await span('save a review', () => reviews.updateOne({ product, user }, change, { upsert: true }));
}

export async function newestOf(product: string): Promise<Review[]> {
  const newest = reviews.find({ product }).sort({ writtenAt: -1 }).limit(NEWEST);
  const found = await span('read reviews', () => newest.toArray());
  return found.map(({ _id, author, stars, text }) => ({ id: _id.toString(), author, stars, text }));
}

/** The mean of the stars and the number of reviews, for each of the products that has reviews. */
export async function ratingsOf(products: string[]): Promise<Map<string, { stars: number; count: number }>> {
  const groups = reviews.aggregate<{ _id: string; stars: number; count: number }>([
    { $match: { product: { $in: products } } },
    { $group: { _id: '$product', stars: { $avg: '$stars' }, count: { $sum: 1 } } },
  ]);
  const found = await span('read ratings', () => groups.toArray());
  return new Map(found.map(({ _id, ...rating }) => [_id, rating]));
}
