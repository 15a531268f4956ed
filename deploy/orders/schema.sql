CREATE TABLE preorders (
  id serial PRIMARY KEY,
  owner text NOT NULL,
  item text NOT NULL,
  key text NOT NULL,
  UNIQUE (owner, key)
);

CREATE TABLE requests (
  owner text,
  key text,
  fingerprint text NOT NULL,
  reply json,
  created_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (owner, key)
);
CREATE INDEX ON requests (created_at);

CREATE TABLE orders (
  id serial PRIMARY KEY,
  owner text NOT NULL,
  item text NOT NULL
);

CREATE TABLE stock (
  item text PRIMARY KEY,
  available integer NOT NULL
);
INSERT INTO stock VALUES ('tea', 100);
