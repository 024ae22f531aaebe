// The Users page: users, roles and effective permissions.

import { ApiError, hasUsers, userName, v3 } from './api.js';
import { compare, endOf, fromBase64, fromText, same, show, toBase64 } from './bytes.js';
import { act, actOn } from './dialog.js';
import { button, fill, h, link, notice, sample, stored } from './dom.js';
import { reload, to } from './links.js';
import { readAt } from './refresh.js';

const rights = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };
const listedMax = 200;

const rolesOf = async (name, signal) => (await v3('auth/user/get', { name }, signal)).roles ?? [];

const grantsOf = async (role, signal) => (await v3('auth/role/get', { role }, signal)).perm ?? [];

export default async function render(content, where, signal) {
  const [isOn, { users = [], isOwn }, { roles = [] }] = await Promise.all([
    hasUsers(),
    names('user', signal),
    names('role', signal),
  ]);
  const chosen = where.text('user');
  content.append(
    h('h1', { tabindex: -1 }, 'Users and roles'),
    h(`section.verdict.${isOn ? 'good' : 'warn'}`, null,
      h('p', null, isOn ? 'Authentication is on: clients must sign in and are limited to their roles.'
        : 'Authentication is off: any client that can connect has full access.'),
      h('div.buttons', null, isOn ? button('Turn authentication off\u2026', disable, { kind: 'danger' })
        : button('Turn authentication on\u2026', enable), readAt())),
    h('p.note', { hidden: !isOwn }, 'Without the root role, you see only your own user and roles.'),
    h('div.columns', null,
      h('section.card', null, h('h2', null, 'Users'), h('div.buttons', null, button('Add a user\u2026', addUser)),
        await list(users, async name => userItem(name, await rolesOf(name, signal), isOn), 'No users.')),
      h('section.card', null, h('h2', null, 'Roles'), h('div.buttons', null, button('Add a role\u2026', addRole)),
        await list(roles, async name => roleItem(name, await grantsOf(name, signal), isOn), 'No roles.'))));
  if (chosen) {
    const may = await mayOf(chosen, signal);
    content.querySelector('h1').after(may);
    may.scrollIntoView({ block: 'nearest' });
  }
}

// Users without the root role can read only their own account.
async function names(kind, signal) {
  try {
    return await v3(`auth/${kind}/list`, {}, signal);
  } catch (failure) {
    if (!failure.isDenied || !userName()) {
      throw failure;
    }
    return { users: [userName()], roles: await rolesOf(userName(), signal), isOwn: true };
  }
}

const list = async (all, item, none) => all.length === 0 ? h('p.note', null, none) : [
  h('ul.plain.items', null, await Promise.all(all.slice(0, listedMax).map(item))),
  all.length > listedMax && h('p.note', null, `The first ${listedMax} of ${all.length} are listed. etcdctl lists all.`),
];

/** The cluster refuses to delete the user or the role root while authentication is on. */
const deleteButton = (name, isOn, click) => !(isOn && name === 'root')
  && button('Delete\u2026', () => click(name), { kind: 'danger', label: `Delete ${name}` });

const userItem = (name, roles, isOn) => h('li', null,
  h('div', null, h('strong', null, stored(name)), ' ', roles.map(role => [h('span.badge', null, stored(role)), ' ']), roles.length === 0 && h('span.note', null, 'no role')),
  h('div.buttons', null,
    link('Permissions', to('access', { user: name }), { class: 'button' }),
    button('Roles\u2026', () => setRoles(name), { label: `Roles of ${name}` }),
    button('Password\u2026', () => setPassword(name), { label: `Password of ${name}` }),
    deleteButton(name, isOn, deleteUser)));

const roleItem = (name, grants, isOn) => h('li', null,
  h('div', null, h('strong', null, stored(name)), name === 'root' && h('span.note', null, ' has full access')),
  h('ul.plain', null, grants.map(grant => h('li', null, grantText(grant), ' ',
    button('Revoke\u2026', () => revoke(name, grant),
      { label: `Revoke ${show(fromBase64(grant.key))} from ${name}` })))),
  h('div.buttons', null,
    name !== 'root' && button('Grant\u2026', () => grantTo(name), { label: `Grant to ${name}` }),
    deleteButton(name, isOn, deleteRole)));

const grantText = grant => [rangeText(grant), ': ', rights[grant.permType ?? 'READ']];

const grantList = grants => h('ul.sample', null, grants.map(grant => h('li', null, grantText(grant))));

/** Describes the key range of a permission. */
function rangeText({ key = '', range_end: end = '' }) {
  const [from, until] = [fromBase64(key), fromBase64(end)];
  return until.length === 0 ? ['the key ', h('code', null, stored(show(from)))]
    : same(until, Uint8Array.of(0)) ? (from.length === 0 || same(from, Uint8Array.of(0)) ? 'all keys' : ['keys from ', h('code', null, stored(show(from))), ' on'])
      : same(endOf(from), until) ? ['everything under ', h('code', null, stored(show(from)))]
        : [h('code', null, stored(show(from))), ' up to ', h('code', null, stored(show(until)))];
}

const covers = ({ key = '', range_end: end = '' }, wanted) => {
  const [from, until] = [fromBase64(key), fromBase64(end)];
  return until.length === 0 ? same(from, wanted) : compare(from, wanted) <= 0 && (same(until, Uint8Array.of(0)) || compare(wanted, until) < 0);
};

/** Renders a user's effective permissions, with a field to check a single key. */
async function mayOf(name, signal) {
  const roles = await rolesOf(name, signal);
  const grants = (await Promise.all(roles.filter(role => role !== 'root')
    .map(async role => (await grantsOf(role, signal)).map(grant => ({ ...grant, role }))))).flat();
  const isRoot = roles.includes('root');
  const answer = h('p', { role: 'status' });
  const key = h('input', { id: 'may-key', placeholder: '/app/config', spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', on: { input: ask } });
  return h('section.card', null, h('h2', null, 'Permissions of ', stored(name)),
    isRoot ? h('p', null, 'The root role has full access to keys, members, users and roles.')
      : grants.length === 0 ? h('p', null, 'No key permissions. Grant the user a role that has some.')
        : h('ul', null, grants.sort((a, b) => compare(fromBase64(a.key), fromBase64(b.key))).map(grant => h('li', null, rights[grant.permType ?? 'READ'], ' ', rangeText(grant), h('span.note', null, ' from role ', stored(grant.role))))),
    h('div.field', null, h('label', { for: 'may-key' }, 'Check access to a key'), key), answer,
    link('Close', to('access'), { class: 'button' }));

  function ask() {
    const wanted = fromText(key.value);
    const by = kinds => isRoot ? 'root' : grants.find(grant => kinds.includes(grant.permType ?? 'READ') && covers(grant, wanted))?.role;
    const [reads, writes] = [by(['READ', 'READWRITE']), by(['WRITE', 'READWRITE'])];
    fill(answer, key.value && [reads ? `Read allowed by role ${reads}. ` : 'Read denied. ', writes ? `Write allowed by role ${writes}.` : 'Write denied.']);
  }
}

const change = question => finish(act(question));

async function finish(dialog) {
  if (await dialog) {
    notice('Done');
    reload();
  }
}

const addUser = () => change({
  title: 'Add a user',
  fields: [{ name: 'name', label: 'Name', required: true }, { name: 'password', label: 'Password', type: 'password', required: true, autocomplete: 'new-password' }],
  confirm: 'Add',
  run: values => v3('auth/user/add', values),
});

const setPassword = name => change({
  title: `Change the password of ${name}`,
  about: 'The watches and lease renewals of this user end now. '
    + 'Clients without the new password cannot resume them, and lose their locks.',
  fields: [{ name: 'password', label: 'New password', type: 'password', required: true, autocomplete: 'new-password' }],
  confirm: 'Change',
  run: ({ password }) => v3('auth/user/changepw', { name, password }),
});

const deleteUser = name => finish(actOn(() => rolesOf(name), roles => ({
  title: `Delete the user ${name}`,
  about: ['Requests from this user will be rejected.', roles.length > 0 && [' It has these roles:', sample(roles)]],
  confirm: 'Delete',
  danger: true,
  run: () => v3('auth/user/delete', { name }),
})));

const deleteRole = role => finish(actOn(() => grantsOf(role), grants => ({
  title: `Delete the role ${role}`,
  about: ['The role is revoked from all users.',
    grants.length > 0 && [' It has these permissions:', grantList(grants)]],
  confirm: 'Delete',
  danger: true,
  run: () => v3('auth/role/delete', { role }),
})));

function revoke(role, { key, range_end: end }) {
  const read = async () => (await grantsOf(role)).filter(grant => grant.key === key && grant.range_end === end);
  return finish(actOn(read, grants => grants.length === 0 ? { title: `${role} no longer has this permission` } : {
    title: `Revoke a permission from ${role}`,
    about: ['This role will no longer grant:', grantList(grants)],
    confirm: 'Revoke',
    danger: true,
    run: () => v3('auth/role/revoke', { role, key, range_end: end }),
  }));
}

function setRoles(user) {
  const read = async () => {
    const [has, { roles = [] }] = await Promise.all([rolesOf(user), names('role')]);
    return { has, all: [...new Set([...roles, ...has])] };
  };
  return finish(actOn(read, ({ has, all }) => ({
    title: `Roles of ${user}`,
    about: all.length === 0 && 'No roles exist yet. Add one first.',
    fields: all.map((role, i) => ({ name: `role${i}`, type: 'checkbox', label: role, value: has.includes(role) })),
    confirm: 'Save',
    run: async values => {
      for (const [i, role] of all.entries()) {
        if (values[`role${i}`] !== has.includes(role)) {
          await (values[`role${i}`] ? v3('auth/user/grant', { user, role }) : v3('auth/user/revoke', { name: user, role }));
        }
      }
    },
  })));
}

const addRole = () => change({
  title: 'Add a role',
  fields: [{ name: 'name', label: 'Name', required: true }],
  confirm: 'Add',
  run: values => v3('auth/role/add', values),
});

const grantTo = role => change({
  title: `Grant to ${role}`,
  about: 'This replaces any permission of the role for exactly the same keys.',
  fields: [
    { name: 'permType', label: 'Permission', choices: Object.entries(rights), value: 'READWRITE' },
    { name: 'extent', label: 'Scope', choices: [['prefix', 'everything under a prefix'], ['key', 'one key'], ['all', 'all keys']], value: 'prefix' },
    { name: 'key', label: 'Prefix or key', hint: 'For example /app/. The trailing slash excludes /application/.' },
  ],
  confirm: 'Grant',
  run: ({ permType, extent, key }) => {
    if (extent !== 'all' && key === '') {
      throw new ApiError('the prefix or key is missing', 3, 400);
    }
    const from = extent === 'all' ? Uint8Array.of(0) : fromText(key);
    const end = extent === 'all' ? Uint8Array.of(0) : extent === 'prefix' ? endOf(from) : new Uint8Array();
    return v3('auth/role/grant', { name: role, perm: { permType, key: toBase64(from), range_end: toBase64(end) } });
  },
});

const rolesOfRoot = async () => (await names('user')).users?.includes('root') ? rolesOf('root') : null;

const enable = () => finish(actOn(rolesOfRoot, roles => !roles ? {
  title: 'Add a user named root first',
  about: 'etcd requires one to administer the cluster.',
} : {
  title: 'Turn authentication on',
  about: ['Clients without credentials will be rejected immediately. Create their users and roles first.',
    !roles.includes('root') && ' The user root will get the role root.'],
  confirm: 'Turn on',
  danger: true,
  run: async () => {
    if (!roles.includes('root')) {
      await v3('auth/role/add', { name: 'root' }).catch(() => {});
      await v3('auth/user/grant', { user: 'root', role: 'root' });
    }
    return v3('auth/enable');
  },
}));

const disable = () => change({
  title: 'Turn authentication off',
  about: 'Any client that can connect will have full access. Users and roles are kept.',
  confirm: 'Turn off',
  danger: true,
  run: () => v3('auth/disable'),
});
