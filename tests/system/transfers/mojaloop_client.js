// Banks built from Mojaloop's own client library use the transfers example. Each bank signs what it sends with its own
// key, and validates the signature of every message that names another bank as its source.
//
// usage: node mojaloop_client.js HOST:PORT      mojaloop_test.py installs the library and starts the service
'use strict';

const assert = require('node:assert/strict');
const crypto = require('node:crypto');
const {once} = require('node:events');
const http = require('node:http');
const {json} = require('node:stream/consumers');
const {test} = require('node:test');
const {setTimeout: pause} = require('node:timers/promises');
const {Jws, MojaloopRequests} = require('@mojaloop/sdk-standard-components');

const service = process.argv[2];
const patienceMs = 30_000;
const mediaType = 'application/vnd.interoperability.transfers+json';
const dateTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;
const publicKeys = {};
const logger = {};
for (const level of ['push', 'child', 'debug', 'verbose', 'info', 'warn', 'error']) logger[level] = () => logger;

async function eventually(what, condition) {
  for (const end = performance.now() + patienceMs; performance.now() < end; await pause(10)) {
    const result = await condition();
    if (result) return result;
  }
  assert.fail(`timed out: ${what}`);
}

class Bank {
  static async open(t, role) {
    const bank = new Bank(`${role}-${crypto.randomBytes(4).toString('hex')}`);
    await once(bank.server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
      bank.server.close();
      bank.server.closeAllConnections();
    });
    const response = await fetch(bank.account, {
      method: 'PUT',
      headers: {'content-type': 'application/json', 'prefer': 'wait=30'},
      body: JSON.stringify({net_debit_cap: '100', endpoint: `127.0.0.1:${bank.server.address().port}`}),
    });
    assert.ok(response.ok, await response.text());
    return bank;
  }

  constructor(name) {
    const keys = crypto.generateKeyPairSync('rsa', {modulusLength: 2048});
    publicKeys[name] = keys.publicKey.export({type: 'spki', format: 'pem'});
    this.signingKey = keys.privateKey.export({type: 'pkcs8', format: 'pem'});
    this.name = name;
    this.account = `http://${service}/accounts/${name}.EUR`;
    this.client = this.clientFor('1.1', '1');
    this.inbox = [];
    this.server = http.createServer(async (request, response) => {
      this.inbox.push({line: `${request.method} ${request.url}`, headers: request.headers, body: await json(request)});
      response.writeHead(request.method === 'POST' ? 202 : 200).end();
    });
  }

  clientFor(contentVersion, acceptVersion) {
    return new MojaloopRequests({
      logger, dfspId: this.name, peerEndpoint: service, tls: {enabled: false},
      jwsSign: true, jwsSigningKey: this.signingKey, resourceVersions: {transfers: {contentVersion, acceptVersion}},
    });
  }

  // Takes the next message, which must be `line` from `source`, and returns its body.
  async receive(line, source) {
    const message = await eventually(`${this.name} expects ${line}`, () => this.inbox.shift());
    const {headers} = message;
    assert.equal(message.line, line, JSON.stringify(message.body));
    assert.equal(headers['fspiop-source'], source);
    assert.equal(headers['fspiop-destination'], this.name);
    assert.equal(headers['content-type'], `${mediaType};version=1.1`);
    assert.equal(headers.accept, line.startsWith('PUT') ? undefined : `${mediaType};version=1`);
    assert.ok(Date.parse(headers.date));
    if (source === 'switch') assert.equal(headers['fspiop-signature'], undefined);
    else new Jws.validator({logger, validationKeys: publicKeys}).validate(message);
    return message.body;
  }

  async receiveError(path, source = 'switch') {
    return (await this.receive(`PUT ${path}/error`, source)).errorInformation.errorCode;
  }

  hasPosition(amount) {
    const position = async () => (await (await fetch(this.account)).json()).position;
    return eventually(`${this.name} has the position ${amount}`, async () => await position() === amount * 10_000);
  }
}

// Two new banks and a transfer of 12.5 between them that has not been sent.
async function setUp(t) {
  const [payer, payee] = [await Bank.open(t, 'payer'), await Bank.open(t, 'payee')];
  const secret = crypto.randomBytes(32);
  const id = crypto.randomUUID();
  const request = {
    transferId: id, payerFsp: payer.name, payeeFsp: payee.name, amount: {amount: '12.5', currency: 'EUR'},
    ilpPacket: crypto.randomBytes(300).toString('base64url'),
    condition: crypto.createHash('sha256').update(secret).digest('base64url'),
    expiration: new Date(Date.now() + 600_000).toISOString(),
    extensionList: {extension: [{key: 'note', value: 'Miete für März'}]},
  };
  const fulfilment = secret.toString('base64url');
  const send = (changes = {}) => payer.client.postTransfers({...request, ...changes}, payee.name);
  const report = (transferState, changes = {}) => payee.client.putTransfers(
      id, {transferState, fulfilment, completedTimestamp: new Date().toISOString(), ...changes}, payer.name);
  const begin = async (changes = {}) => {
    await send(changes);
    assert.deepEqual(await payee.receive('POST /transfers', payer.name), {...request, ...changes});
  };
  const moved = (amount) => Promise.all([payer.hasPosition(amount), payee.hasPosition(-amount)]);
  return {payer, payee, id, path: `/transfers/${id}`, request, fulfilment, send, report, begin, moved};
}

function refused(call, status, code) {
  return assert.rejects(call, (error) => {
    const {response} = error;
    assert.equal(response.status, status);
    assert.equal(response.data.errorInformation.errorCode, code);
    return true;
  });
}

test('signatures are valid end to end, also after a query and after a repeated request', async (t) => {
  const {payer, payee, id, path, fulfilment, send, report, begin, moved} = await setUp(t);
  await begin();
  await report('COMMITTED');
  const result = await payer.receive(`PUT ${path}`, payee.name);
  assert.deepEqual([result.transferState, result.fulfilment], ['COMMITTED', fulfilment]);
  for (const ask of [() => payer.client.getTransfers(id), send]) {
    await ask();
    assert.deepEqual(await payer.receive(`PUT ${path}`, payee.name), result);
  }
  await payee.client.getTransfers(id);
  assert.deepEqual(await payee.receive(`PUT ${path}`, 'switch'), result);
  await moved(12.5);
});

test('the receiver detects a request that was not signed with the key of its source', async (t) => {
  const {payer, payee, send} = await setUp(t);
  publicKeys[payer.name] = publicKeys[payee.name];
  await send();
  await assert.rejects(payee.receive('POST /transfers', payer.name), /invalid signature/);
});

test('ABORTED is refused, RECEIVED changes nothing, and a signed rejection releases the money', async (t) => {
  const {payer, payee, id, path, send, report, begin, moved} = await setUp(t);
  await begin();
  await refused(report('ABORTED'), 400, '3100');
  await refused(report('SETTLED'), 400, '3101');
  await report('RECEIVED');
  const errorInformation = {errorCode: '5104', errorDescription: 'The account is closed.'};
  await payee.client.putTransfersError(id, {errorInformation}, payer.name);
  assert.equal(await payer.receiveError(path, payee.name), '5104');
  await send();
  assert.equal(await payer.receiveError(path, payee.name), '5104');
  await moved(0);
});

test('a payee that reports RESERVED gets a PATCH each time, and the payer is told COMMITTED', async (t) => {
  const {payer, payee, id, path, fulfilment, report, begin, moved} = await setUp(t);
  await begin();
  await report('RESERVED');
  const patch = await payee.receive(`PATCH ${path}`, 'switch');
  assert.equal(patch.transferState, 'COMMITTED');
  assert.match(patch.completedTimestamp, dateTime);
  assert.deepEqual(await payer.receive(`PUT ${path}`, 'switch'), {...patch, fulfilment});
  await report('RESERVED');
  assert.deepEqual(await payee.receive(`PATCH ${path}`, 'switch'), patch);
  await payer.client.getTransfers(id);
  assert.deepEqual(await payer.receive(`PUT ${path}`, 'switch'), {...patch, fulfilment});
  await moved(12.5);
});

test('a payee that reports RESERVED with a wrong fulfilment gets a PATCH with ABORTED', async (t) => {
  const {payer, payee, path, report, begin, moved} = await setUp(t);
  await begin();
  await report('RESERVED', {fulfilment: 'A'.repeat(43)});
  assert.equal((await payee.receive(`PATCH ${path}`, 'switch')).transferState, 'ABORTED');
  assert.equal(await payer.receiveError(path), '3100');
  await moved(0);
});

test('a modified request and an unknown id get error callbacks', async (t) => {
  const {payer, payee, id, path, send, report, begin, moved} = await setUp(t);
  await payer.client.getTransfers(id);
  assert.equal(await payer.receiveError(path), '3208');
  await report('COMMITTED');
  assert.equal(await payee.receiveError(path), '3208');
  await begin();
  for (const changes of [{amount: {amount: '13', currency: 'EUR'}}, {ilpPacket: 'AQID'}, {extensionList: undefined}]) {
    await send(changes);
    assert.equal(await payer.receiveError(path), '3106');
  }
  await report('COMMITTED');
  await moved(12.5);
});

test('a request over the limit gets an error callback each time it is sent', async (t) => {
  const {payer, path, send, moved} = await setUp(t);
  for (let i = 0; i < 2; ++i) {
    await send({amount: {amount: '100.01', currency: 'EUR'}});
    assert.equal(await payer.receiveError(path), '4200');
  }
  await moved(0);
});

test('missing elements are refused', async (t) => {
  const {send, report, begin} = await setUp(t);
  for (const name of ['transferId', 'payerFsp', 'payeeFsp', 'amount', 'ilpPacket', 'condition', 'expiration']) {
    await refused(send({[name]: undefined}), 400, '3102');
  }
  await begin();
  await refused(report(undefined), 400, '3102');
  await refused(report('COMMITTED', {fulfilment: undefined}), 400, '3102');
});

test('versions that are not supported are refused', async (t) => {
  const {payer, payee, id, request} = await setUp(t);
  await refused(payer.clientFor('1.1', '9').postTransfers(request, payee.name), 406, '3001');
  await refused(payer.clientFor('2.0', '1').postTransfers(request, payee.name), 406, '3001');
  await refused(payer.clientFor('1.1', '1.7').getTransfers(id), 406, '3001');
});
