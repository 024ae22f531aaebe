// The little of a browser and a server that the pages' rules need.

globalThis.matchMedia = () => ({ matches: false });

export const page = name => import(`../../Host/Server/Dashboard/Pages/${name}.js`);

export const refusal = (status, message) => Response.json({ message }, { status });

/** Serves every request with respond({ path, method, body, token }), and returns the list of requests. */
export function serve(respond) {
  const requests = [];
  globalThis.fetch = async (path, { method, body, headers }) => {
    const fields = typeof body === 'string' ? JSON.parse(body) : Object.fromEntries(body ?? []);
    requests.push({ path, method, body: fields, token: headers.Authorization, headers });
    const response = await respond(requests.at(-1));
    return response instanceof Response ? response : Response.json(response);
  };
  return requests;
}

/** Gives each create request of a watch the responses of respond(request, token), and returns the list of sockets. */
export function serveWatches(respond) {
  const sockets = [];
  globalThis.WebSocket = class {
    static OPEN = 1;
    readyState = 1;
    requests = [];

    constructor(path, [, token]) {
      this.token = token;
      sockets.push(this);
      queueMicrotask(() => this.onopen());
    }

    send(text) {
      this.requests.push(JSON.parse(text).create_request);
      respond(this.requests.at(-1), this.token).forEach(result => this.receive(result));
    }

    receive(result) {
      this.onmessage({ data: JSON.stringify({ result }) });
    }

    close() {
      this.readyState = 3;
    }
  };
  return sockets;
}
