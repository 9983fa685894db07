//! Runs scripts in Lua 5.1, and converts values as Redis does.
//!
//! Source: the page "Redis Lua API reference" of redis.io.

use std::cell::RefCell;
use std::rc::Rc;

use mlua::chunk::ChunkMode;
use mlua::{HookTriggers, Lua, LuaOptions, LuaString, StdLib, Value, Variadic};
use quorate_stores::server::redis::{Executed, Problem};

use super::wire::{Resp, Word, bytes};

/// Executes a command of a script.
type Call<'a> = dyn FnMut(&[Word]) -> Executed + 'a;

const INSTRUCTIONS_MAX: u32 = 1_000_000;
const MEMORY_BYTES_MAX: usize = 16 << 20;
/// The deepest nesting of tables in a reply.
const DEPTH_MAX: usize = 16;

/// Defines what scripts may use. Its arguments run a command, and report something that the model lacks.
const PRELUDE: &str = r#"
local run, lacks = ...
local function strict(prefix) return { __index = function(_, name) lacks("`" .. prefix .. tostring(name) .. "` in scripts") end } end
redis = { pcall = run, log = function() end, LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3 }
function redis.call(...)
  local reply = run(...)
  if type(reply) == "table" and reply.err then error(reply) end
  return reply
end
function redis.error_reply(text) return { err = text } end
function redis.status_reply(text) return { ok = text } end
function redis.replicate_commands() return true end
local plain_pcall = pcall
function pcall(...)
  local results = { plain_pcall(...) }
  if not results[1] and type(results[2]) == "table" and results[2].err then return false, results[2].err end
  return unpack(results, 1, table.maxn(results))
end
dofile, loadfile, load, loadstring, print, coroutine, newproxy, math.random, math.randomseed = nil
setmetatable(redis, strict("redis."))
setmetatable(math, strict("math."))
local globals = strict("")
function globals.__newindex() error("Attempt to modify a readonly table") end
setmetatable(_G, globals)
return function(script)
  local is_done, result = plain_pcall(script)
  if is_done or (type(result) == "table" and result.err) then return result end
  return { err = "ERR " .. tostring(result) }
end
"#;

/// The name by which `EVALSHA` finds a script.
pub(super) fn hash(script: &Word) -> Word {
    sha1_smol::Sha1::from(bytes(script)).digest().to_string().into()
}

/// Whether a script compiles.
pub(super) fn compile(script: &Word) -> Executed<()> {
    let lua = Lua::new_with(StdLib::NONE, LuaOptions::default()).map_err(failed)?;
    lua.load(bytes(script)).set_mode(ChunkMode::Text).into_function().map(drop).map_err(failed)
}

/// Runs a script. What it writes before an error stays written.
pub(super) fn run(store: &mut Call<'_>, script: &Word, keys: &[Word], args: &[Word]) -> Executed {
    // A script can catch errors, so what the model lacks is kept apart.
    let lacking = Rc::new(RefCell::new(None));
    let reply = evaluate(store, script, keys, args, &lacking);
    lacking.take().map_or_else(|| reply.map_err(failed), |what| Err(Problem::Lacks(what)))
}

#[allow(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn failed(error: mlua::Error) -> Problem {
    Problem::Error(format!("ERR {}", error.to_string().lines().next().unwrap_or_default()))
}

type Lacking = Rc<RefCell<Option<String>>>;

fn stop<T>(lacking: &Lacking, what: String) -> mlua::Result<T> {
    lacking.borrow_mut().get_or_insert(what);
    Err(mlua::Error::runtime("the script is stopped"))
}

fn evaluate(
    store: &mut Call<'_>,
    script: &Word,
    keys: &[Word],
    args: &[Word],
    lacking: &Lacking,
) -> mlua::Result<Resp> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH, LuaOptions::default())?;
    lua.set_memory_limit(MEMORY_BYTES_MAX)?;
    let for_hook = Rc::clone(lacking);
    lua.set_hook(HookTriggers::new().every_nth_instruction(INSTRUCTIONS_MAX), move |_, _| {
        stop(&for_hook, format!("scripts that run more than {INSTRUCTIONS_MAX} instructions"))
    })?;
    for (name, texts) in [("KEYS", keys), ("ARGV", args)] {
        let texts = texts.iter().map(|text| lua.create_string(bytes(text))).collect::<Result<Vec<_>, _>>()?;
        lua.globals().set(name, texts)?;
    }
    let script = lua.load(bytes(script)).set_name("@user_script").set_mode(ChunkMode::Text).into_function()?;
    lua.scope(|scope| {
        let run = scope.create_function_mut(|lua, words: Variadic<Value>| {
            let command: Option<Vec<Word>> = words.iter().map(argument).collect();
            let wrong = || Err(Problem::Error("ERR command arguments must be strings or integers".to_owned()));
            match command.map_or_else(wrong, |command| store(&command)) {
                Ok(reply) => to_lua(lua, &reply),
                Err(Problem::Error(message)) => to_lua(lua, &Resp::Error(message)),
                Err(Problem::Lacks(what)) => stop(lacking, what),
            }
        })?;
        let lacks = scope.create_function(|_, what: String| stop::<()>(lacking, what))?;
        let call: mlua::Function = lua.load(PRELUDE).call((run, lacks))?;
        from_lua(&call.call(script)?, 0)
    })
}

fn argument(value: &Value) -> Option<Word> {
    match value {
        Value::String(text) => Some(Word::from(text.as_bytes().to_vec())),
        Value::Integer(number) => Some(number.to_string().into()),
        Value::Number(number) => Some(number.to_string().into()),
        _ => None,
    }
}

fn to_lua(lua: &Lua, reply: &Resp) -> mlua::Result<Value> {
    Ok(match reply {
        Resp::Nil => Value::Boolean(false),
        Resp::Status(status) => Value::Table(lua.create_table_from([("ok", status.as_str())])?),
        Resp::Error(message) => Value::Table(lua.create_table_from([("err", message.as_str())])?),
        Resp::Number(number) => Value::Number(*number as f64),
        Resp::Text(text) => Value::String(lua.create_string(bytes(text))?),
        Resp::Array(items) => {
            let items = items.iter().map(|item| to_lua(lua, item)).collect::<Result<Vec<_>, _>>()?;
            Value::Table(lua.create_sequence_from(items)?)
        }
    })
}

fn from_lua(value: &Value, depth: usize) -> mlua::Result<Resp> {
    Ok(match value {
        Value::Boolean(true) => Resp::Number(1),
        Value::Integer(number) => Resp::Number(*number),
        Value::Number(number) => Resp::Number(*number as i64),
        Value::String(text) => Resp::Text(Word::from(text.as_bytes().to_vec())),
        Value::Table(_) if depth == DEPTH_MAX => Resp::error("ERR reached lua stack limit"),
        Value::Table(table) => {
            let field = |name| table.raw_get::<LuaString>(name).ok().map(|text| text.to_string_lossy());
            match (field("err"), field("ok")) {
                (Some(message), _) => Resp::error(&message),
                (None, Some(status)) => Resp::Status(status.replace(['\r', '\n'], " ")),
                (None, None) => {
                    let items = table.sequence_values().map(|item| from_lua(&item?, depth + 1));
                    Resp::Array(items.collect::<Result<_, _>>()?)
                }
            }
        }
        _ => Resp::Nil,
    })
}
