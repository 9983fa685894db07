//! Databases as terms and back.
//!
//! A search takes many steps from one database and to one database, and converting it costs more than a step. So each
//! thread remembers the recent ones. Equal databases then also share the memory of their terms.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use quorate::dynamic::Term;
use rustc_hash::FxHashMap;

use super::hosted::or_default;
use crate::plain::Plain;
use crate::sql::{Database, Row, Value};

/// The tables start again when their databases have this many rows in all, at about a kilobyte each.
const ROWS_MAX: usize = 1 << 16;

pub(super) type Columns = BTreeMap<&'static str, Value>;

#[derive(Default)]
struct Recent {
    saved: FxHashMap<Arc<Database>, (Term, Term)>,
    /// By the address of `live`. The entry keeps that term, so no other gets its address.
    loaded: FxHashMap<*const Term, (Term, Arc<Database>)>,
    row_count: usize,
}

thread_local!(static RECENT: RefCell<Recent> = RefCell::default());

impl Recent {
    fn make_room_for(&mut self, database: &Database) {
        if self.row_count > ROWS_MAX {
            *self = Self::default();
        }
        self.row_count += 1 + database.committed().count();
    }
}

pub(super) fn row_term(row: &Row) -> Term {
    row.columns().chain([("id", row.key())]).collect::<Columns>().term()
}

/// `stored` is the committed rows. `live` is the whole database, unless its rows say everything.
pub(super) fn save(database: &Arc<Database>) -> (Term, Term) {
    RECENT.with_borrow_mut(|recent| {
        if let Some(terms) = recent.saved.get(database) {
            return terms.clone();
        }
        let rows = database.committed().map(|(table, row)| ((table, row.key()).term(), row_term(row)));
        let terms = (Term::map(rows.collect()), if database.is_idle() { Term::Null } else { database.term() });
        recent.make_room_for(database);
        recent.saved.insert(Arc::clone(database), terms.clone());
        terms
    })
}

/// The reverse of [`save`]. `None` if a term has another form.
pub(super) fn load(stored: &Term, live: &Term) -> Option<Arc<Database>> {
    let items = match live {
        Term::Null => return of_rows(stored).map(Arc::new),
        Term::Tuple(items) => items,
        _ => return None,
    };
    let address = Arc::as_ptr(items).cast();
    RECENT.with_borrow_mut(|recent| {
        if let Some((_, database)) = recent.loaded.get(&address) {
            return Some(Arc::clone(database));
        }
        let database = Database::read(live)?;
        let known = recent.saved.get_key_value(&database).map(|(known, _)| Arc::clone(known));
        let database = known.unwrap_or_else(|| Arc::new(database));
        recent.make_room_for(&database);
        recent.loaded.insert(address, (live.clone(), Arc::clone(&database)));
        Some(database)
    })
}

fn of_rows(stored: &Term) -> Option<Database> {
    let with_row = |database: Database, ((table, id), columns): ((&'static str, Value), Columns)| {
        let others = columns.into_iter().filter(|(column, _)| *column != "id");
        database.with_row(table, others.fold(Row::with_key(id), |row, (column, value)| row.with(column, value)))
    };
    Some(or_default::<BTreeMap<_, _>>(stored)?.into_iter().fold(Database::default(), with_row))
}

#[cfg(test)]
mod tests {
    use quorate::Id;

    use super::*;
    use crate::sql::{Isolation, Statement};

    /// More than fit, and each term is freed before the next is made.
    #[test]
    fn a_database_is_loaded_as_it_was_saved() {
        for number in (0..ROWS_MAX as i32 / 2).chain(0..10) {
            let mut database = Database::default().with_row("item", Row::with_key(Value::Number(number)));
            if number % 8 > 0 {
                database.execute(Id::from(0), Statement::Begin(Isolation::ReadCommitted));
            }
            let database = Arc::new(database);
            let (stored, live) = save(&database);
            assert_eq!(live, if number % 8 > 0 { database.term() } else { Term::Null });
            assert_eq!(load(&stored, &live).as_ref(), Some(&database));
            assert_eq!(load(&stored, &database.term()), Some(database));
        }
        assert!(RECENT.with_borrow(|recent| recent.saved.len() + recent.loaded.len()) < ROWS_MAX / 2);
    }
}
