export interface Draft {
  author: string;
  stars: number;
  text: string;
}

export interface Review extends Draft {
  id: string;
}

/**
 * What the frontend passes to the module. Both are released on their own, so a new property must be optional.
 */
export interface ReviewsProps {
  product: string;
  isSignedIn: boolean;
  /** Sends a request with the frontend's retries, and with the user's token if it has a body. */
  request: <T>(method: 'GET' | 'PUT', path: string, body?: object) => Promise<T>;
}
