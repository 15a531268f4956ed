// The BFF of ../node.mjs: node bff.mjs VARIANT. It sends its parent its port, and its CPU time whenever it is asked.
import cors from 'cors';
import express from 'express';
import { glbpGateway } from 'glbp-client/node';

const site = 'https://shop.example.com';
const [variant] = process.argv.slice(2);

const app = express();
if (variant === 'cors') app.use(cors({ origin: [site], credentials: true, maxAge: 7200 }));
app.get('/api/orders', (_request, response) => response.json([{ id: 1, item: 'tea' }]));
const server = app.listen(0, '127.0.0.1', () => process.send(server.address().port));
if (variant === 'entry') glbpGateway(server, { site, ready: () => true, exitOnSigterm: true });

process.on('message', () => process.send(process.cpuUsage()));
process.on('disconnect', () => process.exit());
