PRAGMA application_id = 1213492327;
PRAGMA user_version = 1;
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE entries (
    id INTEGER PRIMARY KEY,   -- grows in the order of writing
    stream BLOB NOT NULL,     -- one life of one publisher
    first INTEGER NOT NULL,   -- the numbers of the messages
    last INTEGER NOT NULL,
    at INTEGER NOT NULL,      -- their arrival, in microseconds of Unix time
    chunked INTEGER NOT NULL, -- 0 if bytes is an envelope, 1 if it is a ChunkList of log.proto
    checksum INTEGER NOT NULL,
    bytes BLOB NOT NULL
);
INSERT INTO entries VALUES(9000001,X'00000000000000010000000000000002',1,3,1000000,0,3691476038,X'6d65737361676520312e2e2e2e2e2e2e2e2e2e2e');
INSERT INTO entries VALUES(9000002,X'00000000000000010000000000000002',4,4,4000000,1,3668743751,X'6d65737361676520342e2e2e2e2e2e2e2e2e2e2e');
CREATE TABLE heads (
    stream BLOB PRIMARY KEY,
    publisher BLOB NOT NULL,    -- its id; empty if unknown
    last INTEGER NOT NULL,      -- the highest number that the peer has heard of
    first_at INTEGER NOT NULL,
    last_at INTEGER NOT NULL,
    forget_at INTEGER NOT NULL,
    filled INTEGER NOT NULL,    -- up to here, the file has got all that anybody had
    own INTEGER NOT NULL,       -- 1 if this node is the publisher
    signed INTEGER NOT NULL,    -- 1 if its messages are known to be signed
    checksum INTEGER NOT NULL
) WITHOUT ROWID;
INSERT INTO heads VALUES(X'00000000000000010000000000000002',X'532deabf88729cb43995ab5a9cd49bf9b90a079904dc0645ecda9e47ce7345a9',9,1000000,2000000,3000000,4,1,1,1277471143);
INSERT INTO heads VALUES(X'ffffffffffffffff0000000000000004',X'',5,9223372036854775807,6000000,7000000,0,0,0,1391369722);
CREATE TABLE cursors (
    topic TEXT NOT NULL,        -- empty for the handler of a peer
    name TEXT NOT NULL,
    saved_at INTEGER NOT NULL,
    checksum INTEGER NOT NULL,
    cursor BLOB NOT NULL,       -- see log.proto
    PRIMARY KEY (topic, name)
);
INSERT INTO cursors VALUES('orders','billing',9000000,4046516766,X'010203');
INSERT INTO cursors VALUES('','ü',9000000,0,X'');
CREATE INDEX entries_by_number ON entries (stream, last, at);
COMMIT;
