import { type FormEvent, useState } from 'react';
import type { Draft } from './review';

export default function ReviewForm({ publish }: { publish: (draft: Draft) => Promise<void> }) {
  const [error, setError] = useState<Error>();

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const { author, stars, text } = Object.fromEntries(new FormData(event.currentTarget));
    publish({ author: String(author), stars: Number(stars), text: String(text) }).catch(setError);
  }

  return (
    <form onSubmit={submit}>
      <label>
        Your name
        <input name="author" required maxLength={40} />
      </label>
      <label>
        Stars
        <select name="stars">
          {[5, 4, 3, 2, 1].map((stars) => (
            <option key={stars}>{stars}</option>
          ))}
        </select>
      </label>
      <label>
        Your review
        <textarea name="text" required maxLength={2000} rows={3} />
      </label>
      {error && <p role="alert">{error.message}</p>}
      <button type="submit">Publish</button>
    </form>
  );
}
