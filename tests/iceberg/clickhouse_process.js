// Runs SQL in an embedded ClickHouse, with the protocol of reader_process.py.
const {Session} = require('chdb');

const session = new Session();
require('readline').createInterface({input: process.stdin}).on('line', (line) => {
  const [, [query]] = JSON.parse(line);
  try {
    const rows = session.query(query, 'JSONCompactEachRow').split('\n').filter(Boolean);
    console.log(JSON.stringify({result: rows.map((row) => JSON.parse(row))}));
  } catch (error) {
    console.log(JSON.stringify({error: error.message}));
  }
});
