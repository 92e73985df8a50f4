// Who is signed in. The refresh token is a cookie that no script can read, and the access token is only in memory.

import { createSlice, type PayloadAction } from '@reduxjs/toolkit';
import { HttpError, request } from '../lib/http';
import type { Thunk } from '.';
import { restored } from './stored';

export interface Session {
  /** `null` for a guest, and `undefined` until the browser has read its storage. The API checks the rights. */
  user?: { id: string; isStaff: boolean } | null;
}

export const session = createSlice({
  name: 'session',
  initialState: {} as Session,
  reducers: { changed: (_, { payload }: PayloadAction<Session['user']>) => ({ user: payload }) },
  extraReducers: (builder) =>
    builder.addCase(restored, (_, { payload }) => payload.session ?? { user: null }),
});

let token: { value: string; user: string; until: number } | undefined;

const getToken =
  (route: 'login' | 'sign-up' | 'refresh' | 'reset-password', body: object): Thunk<void> =>
  async (dispatch) => {
    const { accessToken } = await request<{ accessToken: string }>('POST', `/api/auth/${route}`, body);
    const claims = JSON.parse(
      atob((accessToken.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/')),
    );
    // The clock of the browser may be wrong, so only the lifetime counts. A minute is left for slow requests.
    token = {
      value: accessToken,
      user: claims.sub,
      until: Date.now() + (claims.exp - claims.iat - 60) * 1000,
    };
    const isStaff = claims.roles.some((role: string) => ['staff', 'admin'].includes(role));
    dispatch(session.actions.changed({ id: claims.sub, isStaff }));
  };

export const signIn = (route: 'login' | 'sign-up', email: string, password: string) =>
  getToken(route, { email, password, cookie: true });

/** Signs in with the token from a mail, and replaces the password. */
export const resetPassword = (mailed: string, password: string) =>
  getToken('reset-password', { token: mailed, password, cookie: true });

export const signOut = (): Thunk<void> => async (dispatch) => {
  await request('POST', '/api/auth/logout', {});
  token = undefined;
  dispatch(session.actions.changed(null));
};

/** The header with a valid access token. Only a refusal of the API signs the user out, and no outage does. */
export const authorization = (): Thunk<{ authorization: string }> => async (dispatch, getState) => {
  if (!token || Date.now() > token.until || token.user !== getState().session.user?.id) {
    await dispatch(getToken('refresh', {})).catch((error) => {
      if (error instanceof HttpError && error.status === 401) dispatch(session.actions.changed(null));
      throw error;
    });
  }
  return { authorization: `Bearer ${token?.value}` };
};
