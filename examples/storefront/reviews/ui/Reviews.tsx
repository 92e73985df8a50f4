import { lazy, Suspense, useCallback, useEffect, useState } from 'react';
import type { Draft, Review, ReviewsProps } from './review';
import styles from './reviews.css';

// Few visitors write a review, so the form is a file of its own. It may be loaded long after a release.
const ReviewForm = lazy(() => import('./ReviewForm'));

export default function Reviews({ product, isSignedIn, request }: ReviewsProps) {
  const [reviews, setReviews] = useState<Review[] | Error>();
  const [isWriting, setWriting] = useState(false);
  const path = `/api/reviews/${product}`;

  const load = useCallback(
    () => request<Review[]>('GET', path).then(setReviews, setReviews),
    [path, request],
  );
  useEffect(() => void load(), [load]);

  async function publish(draft: Draft) {
    await request('PUT', `${path}/mine`, draft);
    await load();
    setWriting(false);
  }

  if (!reviews) return <p>Loading the reviews…</p>;
  if (reviews instanceof Error) return <p role="alert">{reviews.message}</p>;
  return (
    <div className="reviews">
      <style>{styles}</style>
      {reviews.length === 0 && <p>There are no reviews yet.</p>}
      {!isSignedIn && <p>Sign in to write a review.</p>}
      {isSignedIn && !isWriting && (
        <button type="button" onClick={() => setWriting(true)}>
          Write a review
        </button>
      )}
      <Suspense>{isWriting && <ReviewForm publish={publish} />}</Suspense>
      <ul>
        {reviews.map(({ id, author, stars, text }) => (
          <li key={id}>
            <span role="img" aria-label={`${stars} of 5 stars`}>
              {'★'.repeat(stars).padEnd(5, '☆')}
            </span>
            <strong>{author}</strong>
            <p>{text}</p>
          </li>
        ))}
      </ul>
    </div>
  );
}
