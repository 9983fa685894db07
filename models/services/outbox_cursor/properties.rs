//! The properties: each committed event is processed exactly once.

use quorate::model::{Property, PropertyBuilder};
use quorate::system::Evidence;

use super::OutboxCursor;
use super::stored::{Progress, Row, Status, Stored, Table};

/// All properties.
pub(super) fn all() -> Vec<Property<OutboxCursor>> {
    vec![
        by_disks(
            Property::always("no-skipped-event", "Every committed event behind the cursor was processed"),
            |it, table, progress| {
                let row = unprocessed(table, progress).find(|row| it.sort_key(*row) <= progress.cursor)?;
                Some(format!("event {} is committed, and the cursor has skipped it", row.position))
            },
        ),
        by_disks(Property::always("at-most-once", "No event is processed twice"), |_, _, progress| {
            let rows = &progress.processed;
            let (_, row) = rows.iter().enumerate().find(|(ix, row)| rows[..*ix].contains(row))?;
            Some(format!("event {} was processed twice", row.position))
        }),
        by_disks(
            Property::eventually_always("no-lost-event", "Every committed event is eventually processed"),
            |_, table, progress| {
                let row = unprocessed(table, progress).next()?;
                Some(format!("event {} is committed, and is not processed", row.position))
            },
        ),
        by_disks(
            Property::sometimes("overtaken", "An event commits before one with a lower position"),
            |_, table, _| {
                let open = table.rows_with(Status::Open).next()?.position;
                let later = table.rows_with(Status::Committed).find(|row| row.position > open)?;
                Some(format!("event {} has committed before event {open}", later.position))
            },
        ),
        by_disks(Property::sometimes("done", "The events of all transactions are processed"), |it, _, progress| {
            (progress.processed.len() == it.params.transactions).then(|| "all events are processed".to_owned())
        }),
    ]
}

/// A property of the durable state, which also exists while a node is down.
fn by_disks(
    property: PropertyBuilder<OutboxCursor>,
    find: fn(&OutboxCursor, &Table, &Progress) -> Option<String>,
) -> Property<OutboxCursor> {
    property.by_nodes(
        |_, node| node.storage.cloned(),
        move |it, disks| match disks {
            [Some(Stored::Table(table)), Some(Stored::Progress(done))] => find(it, table, done).map(Evidence::new),
            [Some(Stored::Table(table)), None] => find(it, table, &Progress::default()).map(Evidence::new),
            _ => None,
        },
    )
}

fn unprocessed<'a>(table: &'a Table, progress: &'a Progress) -> impl Iterator<Item = Row> + 'a {
    table.rows_with(Status::Committed).filter(|row| !progress.processed.contains(row))
}
