// The API client. All etcd methods are available under v3/, in the JSON gateway's format.

const ownHeader = { 'Dashboard-Request': '1', 'Content-Type': 'application/json' };
const stored = 'etcd-dashboard-user';

let session = JSON.parse(sessionStorage.getItem(stored) ?? 'null');

export class ApiError extends Error {
  constructor(message, code, status) {
    super(message);
    this.code = code;
    this.status = status;
  }

  get needsSignIn() {
    return this.status === 401 || /user name is empty|invalid auth token|auth: revision|revision of auth store/.test(this.message);
  }

  get isDenied() {
    return /permission denied/.test(this.message);
  }
}

export const userName = () => session?.name ?? null;

export function forget() {
  session = null;
  sessionStorage.removeItem(stored);
}

export async function signIn(name, password) {
  forget();
  const { token } = await v3('auth/authenticate', { name, password });
  session = { name, token };
  sessionStorage.setItem(stored, JSON.stringify(session));
}

/** Whether authentication is enabled. etcd 3.4 lacks AuthStatus, so there we sign in as a nonexistent user and inspect the error. */
export const hasUsers = () => v3('auth/status').then(
  ({ enabled }) => enabled === true,
  () => v3('auth/authenticate', { name: '\0', password: '\0' }).then(() => true, ({ message }) => !/not enabled/.test(message)));

async function request(path, body, signal) {
  const headers = session ? { ...ownHeader, Authorization: session.token } : ownHeader;
  let response;
  try {
    response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal });
  } catch (failure) {
    throw failure.name === 'AbortError' ? failure : new ApiError('the dashboard server is unreachable', 14, 0);
  }
  if (!response.ok) {
    const text = await response.text();
    throw errorOf(text, response.status);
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

/** Calls a dashboard-specific endpoint under api/. */
export const ask = async (path, body = {}, signal) => (await request(`api/${path}`, body, signal)).json();

/** Calls an etcd method on any member. */
export const v3 = async (method, body = {}, signal) => (await request(`v3/${method}`, body, signal)).json();

/** Calls an etcd method on a specific member. The server allows only those in DashboardSite.MemberPaths. */
export const v3At = async (member, method, body = {}, signal) => (await request(`member/${member}/v3/${method}`, body, signal)).json();

/** Yields the messages of a streaming method until the signal aborts it. */
export const stream = (method, body, signal) => linesOf(`v3/${method}`, body, signal);

/** Yields the parts of a streamed api/ response as they arrive. */
export const askInParts = (path, body, signal) => linesOf(`api/${path}`, body, signal);

async function* linesOf(path, body, signal) {
  const response = await request(path, body, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) {
      return;
    }
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    for (const line of lines.filter(Boolean)) {
      const message = JSON.parse(line);
      if (message.error) {
        throw errorOf(line, message.error.http_code ?? 0);
      }
      yield message.result;
    }
  }
}

/** Whether the cluster serves the v2 API, which etcd 3.6 removed. */
export const servesV2 = () => v2('GET', '/').then(() => true, failure => failure.code > 0);

/** Calls the v2 keys API with form-encoded fields. */
export async function v2(method, path, fields) {
  const query = fields && method !== 'PUT' && method !== 'POST' ? '?' + new URLSearchParams(fields) : '';
  const response = await fetch(`../v2/keys${path}${query}`, {
    method,
    headers: { 'Dashboard-Request': '1', ...(session && { 'Etcd-Token': session.token }) },
    body: method === 'PUT' || method === 'POST' ? new URLSearchParams(fields) : undefined,
  });
  const text = await response.text();
  if (!response.ok) {
    let fault = {};
    try {
      fault = JSON.parse(text);
    } catch {
      // A server without the v2 API responds in plain text.
    }
    throw Object.assign(new ApiError(fault.message ? `${fault.message} (${fault.cause})` : text.trim(), fault.errorCode ?? 0, response.status));
  }
  return JSON.parse(text);
}
