create table account (id int primary key, balance int not null, version int not null default 1);
insert into account (id, balance) values (1, 100), (2, 100);
create table payment (key uuid primary key);
