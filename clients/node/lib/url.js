'use strict';
const net = require('node:net');

// Not the class URL: it repairs what the other clients refuse, and its errors show passwords.
const FORM = /^(https?):\/\/(?:[^/]*@)?(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d{0,5}))?(\/[!"$->@-~]*)?$/i;

/**
 * A user and a password are ignored.
 * @param {string} given empty for the daemon of this host
 */
function parseUrl(given) {
  const text = given.trim() || '127.0.0.1:7980';
  const [, scheme, name, ipv6, digits, prefix = ''] = FORM.exec(text.includes('://') ? text : `http://${text}`) ?? [];
  if (!scheme || Number(digits) > 65535 || (ipv6 && !net.isIPv6(ipv6))) {
    const shown = text.replace(/^(\w+:\/\/)?.*@/s, '$1***@').split('?')[0];
    throw new TypeError(`ring-daemon: invalid URL of a daemon, "${shown}": use http://HOST:PORT`);
  }
  const isSecure = scheme.toLowerCase() === 'https';
  const host = (name ?? ipv6).toLowerCase();
  const port = Number(digits || (isSecure ? 443 : 80));
  const path = prefix.replace(/\/+$/, '');
  const isLoopback = host === 'localhost' || host === '::1' || (net.isIPv4(host) && host.startsWith('127.'));
  const origin = `${scheme.toLowerCase()}://${ipv6 ? `[${host}]` : host}:${port}`;
  return { isSecure, host, port, path, isLoopback, text: origin + path };
}

/** @typedef {ReturnType<typeof parseUrl>} DaemonUrl */

exports.parseUrl = parseUrl;
