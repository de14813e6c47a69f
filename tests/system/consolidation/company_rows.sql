-- :'tag' distinguishes the rows of each execution.
INSERT INTO team (name) VALUES (:'tag') RETURNING id AS team \gset
INSERT INTO person (name, team_id, tags) VALUES (:'tag' || ' clerk', :team, '{a}') RETURNING id AS clerk \gset
INSERT INTO person (name, team_id) VALUES (:'tag' || ' lead', :team) RETURNING id AS lead \gset
UPDATE person SET boss_id = :lead WHERE team_id = :team;
UPDATE team SET lead_id = :lead WHERE id = :team;
INSERT INTO shift SELECT :clerk, date '2024-02-27' + n FROM generate_series(0, 3) n;
INSERT INTO task (person_id, day) VALUES (:clerk, '2024-02-29');
-- These values are too large to be stored in the row (TOAST).
INSERT INTO "Sales"."Order" SELECT gen_random_uuid(), :clerk, long, long::bytea, to_jsonb(long)
FROM (SELECT string_agg(md5(:'tag' || n), '') AS long FROM generate_series(1, 500) n) made;
INSERT INTO word VALUES (:'tag' || ',a', 'b', 'left'), (:'tag', 'a,b', 'right'), (:'tag', repeat(E'é\n', 300), 'long');

INSERT INTO sample (name, small) VALUES (:'tag' || ' null', NULL);
INSERT INTO sample VALUES (
  :'tag' || ' plain', true, -32768, 9223372036854775807, 0.1, 0.30000000000000004, 1.500, -12345678901234567890.0001,
  12.5, 'ab', E'"é\\ 😀\t''', 'MiXed', 'very busy', '{"b": 1,  "a": 1.0}', '[1.10, null]', '<a>b</a>', '\x00ff5c',
  '2024-02-29', '23:59:59.999999', '01:02:03.456', '04:05:06', '1969-12-31 23:59:59.999999', '2024-03-31 02:30:01',
  '2024-01-02 03:04:05.678', '2024-10-27 02:30:00.000001+05:45', '1 year 2 months -3 days 100:05:06.789012', '::1/64',
  '10.0.0.0/8', '08:00:2b:01:02:03', '[1,5)', 'empty', '(1.50,)', '[2024-01-01,2025-01-01)', '[2024-01-01 10:00,)',
  '[2024-01-01 10:00+02,)');
INSERT INTO sample (name, single, double, free, fixed, words, bytes, day, time6, stamp6, stamp0, zoned, span) VALUES
  (:'tag' || ' high', 'Infinity', 'Infinity', 'Infinity', 'NaN', '', '', 'infinity', '24:00', 'infinity', 'infinity',
   'infinity', '0'),
  (:'tag' || ' low', '-Infinity', '-Infinity', '-Infinity', 0, 'NULL', NULL, '-infinity', '00:00', '-infinity',
   '-infinity', '-infinity', '-0.000001 seconds'),
  (:'tag' || ' late', 3.4028235e38, 'NaN', 1e40, 8888, ' ', NULL, '9999-12-31', NULL, '9999-12-31 23:59:59.999999',
   '9999-12-31', '9999-12-31 23:59:59.999999+00', '-1 month -59.999999 seconds'),
  (:'tag' || ' early', '-0', 5e-324, 1e-30, NULL, NULL, NULL, '0001-01-01', NULL, '0001-01-01', '1500-03-01 10:00',
   '0001-01-01 00:00+00', '45 days'),
  (:'tag' || ' ancient', 'NaN', 1e308, 'NaN', NULL, NULL, NULL, '0044-03-15 BC', NULL, '0044-03-15 12:00 BC', NULL,
   '0044-03-15 12:00+00 BC', NULL);

INSERT INTO "Équipe member" VALUES (:team, :clerk), (:team, :lead);
INSERT INTO exotic (name, map, cost, one) VALUES (:'tag' || ' null', NULL, NULL, NULL);
INSERT INTO exotic VALUES (
  :'tag', ARRAY['a,b', NULL, '', 'NULL', '"é\'], '[0:1][2:3]={{1,2},{3,NULL}}',
  ARRAY(SELECT random() FROM generate_series(1, 900)), ARRAY['\x00ff'::bytea], '{"very busy"}',
  '{infinity,2024-01-01 10:00+02}', '{a}', 'fat:1A,2 cat', 'a & !b', '"a\"\\"=>NULL, b=>"NULL"', -92233720368547758.07,
  '10:00:00.000001+05:45', '1', '0010', '("a b","{1}")', '(0.1,1e-300)', '((0,0),(1,1),(2,0.5))', '{[1,2),[5,9)}', 'x',
  '30 days 1 second', 12345678901234567.89, '1', '10:00:00.000001+05:45');
