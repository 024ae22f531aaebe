// The API client. All etcd methods are available under v3/, in the JSON gateway's format.

const ownHeader = { 'Dashboard-Request': '1' };
const stored = 'etcd-dashboard-user';

let session = JSON.parse(sessionStorage.getItem(stored) ?? 'null');
let prompt = async () => false;
let prompting = null;

export class ApiError extends Error {
  constructor(message, code, status) {
    super(message);
    this.code = code;
    this.status = status;
  }

  get needsSignIn() {
    return this.status === 401 || refusesToken(this.message);
  }

  get isDenied() {
    return /permission denied/.test(this.message);
  }

  get isCompacted() {
    return /has been compacted/.test(this.message);
  }
}

export const refusesToken = text =>
  /user name is empty|invalid auth token|auth: revision|revision of auth store/.test(text);

/** Fires 'change' when the user signs in or out, and 'refused' when the cluster no longer takes the token. */
export const account = new EventTarget();

export const userName = () => session?.name ?? null;

function remember(user) {
  session = user;
  sessionStorage.setItem(stored, JSON.stringify(user));
  account.dispatchEvent(new Event('change'));
}

export const signOut = () => remember(null);

export async function signIn(name, password) {
  const { token } = await anonymous('auth/authenticate', { name, password });
  remember({ name, token });
}

/** Sets the function that asks the user to sign in, and resolves to whether they did. */
export function setPrompt(ask) {
  prompt = ask;
}

/** All callers share one prompt. */
export const askToSignIn = () => prompting ??= prompt().finally(() => { prompting = null; });

/**
 * Runs a call with the user's token. If the cluster refuses that, the call had no effect: it waits for a sign-in and
 * is repeated, so its caller keeps all its state. It fails if the user declines, or another one signs in.
 */
async function asUser(call, isRepeated = true) {
  for (;;) {
    const used = session;
    try {
      return await call(used?.token);
    } catch (failure) {
      if (!failure.needsSignIn || !await replace(used)) {
        throw failure;
      }
      if (used && session && session.name !== used.name) {
        throw new ApiError('the request was dropped, because another user has signed in', 10, 409);
      }
      if (!isRepeated) {
        throw new ApiError('nothing was changed, because you had to sign in first; confirm again', 10, 409);
      }
    }
  }
}

async function replace(refused) {
  account.dispatchEvent(new Event('refused'));
  if (refused && !await hasUsers() && session === refused) {
    signOut();
  }
  return session !== refused || askToSignIn();
}

/** Whether authentication is enabled. etcd 3.4 lacks AuthStatus, so there the error of a sign-in must tell. */
export const hasUsers = () => anonymous('auth/status').then(
  ({ enabled }) => enabled === true,
  () => anonymous('auth/authenticate', { name: '\0', password: '\0' })
    .then(() => true, ({ message }) => !/not enabled/.test(message)));

const reached = promise => promise.catch(failure => {
  throw failure.name === 'AbortError' ? failure : new ApiError('the dashboard server is unreachable', 14, 0);
});

async function post(path, body, signal, token) {
  const headers = { ...ownHeader, 'Content-Type': 'application/json', ...(token && { Authorization: token }) };
  const response = await reached(fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal }));
  if (!response.ok) {
    throw errorOf(await reached(response.text()), response.status);
  }
  return response;
}

function errorOf(text, status) {
  try {
    const fault = JSON.parse(text);
    const inner = fault.error?.message ? fault.error : fault;
    return new ApiError(inner.message ?? text, inner.code ?? inner.grpc_code ?? 2, status);
  } catch {
    return new ApiError(text.trim() || `the server returned HTTP ${status}`, 2, status);
  }
}

const jsonOf = async response => reached((await response).json());

const anonymous = (method, body = {}) => jsonOf(post(`v3/${method}`, body));

const call = (path, body, signal) => jsonOf(asUser(token => post(path, body, signal, token)));

/** Calls a dashboard-specific endpoint under api/. */
export const ask = (path, body = {}, signal) => call(`api/${path}`, body, signal);

/** Calls an etcd method on any member. */
export const v3 = (method, body = {}, signal) => call(`v3/${method}`, body, signal);

/** The same for a change that relies on a check just before it, which a sign-in would outdate. */
export const v3Now = (method, body) => jsonOf(asUser(token => post(`v3/${method}`, body, undefined, token), false));

/** Calls an etcd method on a specific member. The server allows only those in DashboardSite.MemberPaths. */
export const v3At = (member, method, body = {}) => call(`member/${member}/v3/${method}`, body);

/** Yields the parts of a streamed api/ response as they arrive. */
export async function* askInParts(path, body, signal) {
  const response = await asUser(token => post(`api/${path}`, body, signal, token));
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reached(reader.read());
    if (done) {
      return;
    }
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    yield* lines.filter(Boolean).map(resultOf);
  }
}

function resultOf(line) {
  const { result, error } = JSON.parse(line);
  if (!result) {
    throw errorOf(line, error?.http_code ?? 0);
  }
  return result;
}

/**
 * Opens a watch, and resolves to its WebSocket once the server has accepted it. Later responses go to `take`. Any other
 * stream would occupy one of the six connections that a browser allows to a host for all its tabs.
 */
export const openWatch = (request, take) => asUser(token => new Promise((accepted, refused) => {
  const socket = new WebSocket('v3/watch', token ? ['Bearer', token] : []);
  socket.onopen = () => socket.send(JSON.stringify({ create_request: request }));
  socket.onclose = () => refused(new ApiError('the WebSocket of the watch could not be opened', 14, 0));
  socket.onmessage = ({ data }) => {
    let answer;
    try {
      answer = resultOf(data);
      if (answer.canceled && !answer.compact_revision) {
        throw new ApiError(answer.cancel_reason || 'the server cancelled the watch', 1, 0);
      }
    } catch (failure) {
      refused(failure);
      socket.close();
      return;
    }
    accepted(socket);
    take(answer, socket);
  };
}));

/** Calls the v2 keys API with form-encoded fields. */
export const v2 = (method, path, fields = {}) => asUser(token => callV2(method, path, fields, token));

async function callV2(method, path, fields, token) {
  const form = new URLSearchParams(fields);
  const url = `../v2/keys${path.split('/').map(encodeURIComponent).join('/')}`;
  const response = await reached(fetch(method === 'PUT' ? url : `${url}?${form}`, {
    method,
    // As with the dashboard's other calls, a refusal is no sign of a client in trouble.
    headers: { ...ownHeader, 'actor-etcd-probe': 'true', ...(token && { 'Etcd-Token': token }) },
    body: method === 'PUT' ? form : undefined,
  }));
  const text = await reached(response.text());
  if (response.status === 401) {
    // v2 gives this status for a missing permission too. This endpoint needs nothing but a valid token.
    await post('api/yaml', { value: '' }, undefined, token);
    throw new ApiError('permission denied for the v2 API', 7, 403);
  }
  if (!response.ok) {
    let fault = {};
    try {
      fault = JSON.parse(text);
    } catch {
      // A server without the v2 API responds in plain text.
    }
    const message = fault.message ? `${fault.message} (${fault.cause})` : text.trim();
    throw new ApiError(message, fault.errorCode ?? 0, response.status);
  }
  return JSON.parse(text);
}
