/* The end of a shared log, and another lake's beginning at the same place (shared_log.h: EndLog, FindStart, Resume).

   The first lake has a base at slot 0 and a takeover there. Its writer has closed it, and resumes at any time. A deposed
   server, which has seen as much, takes over at any time. Two servers end the log, each at any time and in any order with all
   the rest. fence.pml has the lost answers and the clean-up of a living log. */
#define S 6
#define EMPTY 0
#define DATA 1
#define TAKEOVER 2
#define END 3
#define NONE 255
byte kind[S];                    /* the store: log/<slot> */
bit first_base = 1;
byte second_base = NONE;         /* the slot at which the second lake begins */
byte end_slot = NONE;            /* ghost: the first end that was created */
bit was_removed[S];              /* ghost */
bit owed[S];                     /* ghost: a commit of the second lake was acknowledged here */

inline create(s, k, ok) {
  if :: kind[s] == EMPTY -> kind[s] = k; ok = 1
     :: else -> ok = 0 fi }

/* Entries may still land in slots below the end that have been removed: as commits to a lake that was dropped meanwhile. */
inline append_to_first(pos, ok) {
  do
  :: atomic { pos < S -> create(pos, DATA, ok);
       if :: ok -> assert(pos < end_slot); pos++
          :: else -> break fi }
  :: break
  od }

proctype resumed_writer() {
  byte pos = 1; bit ok;
  append_to_first(pos, ok) }

proctype deposed_server() {
  byte pos = 1; bit ok;
  do
  :: atomic { pos < S && kind[pos] != EMPTY ->
#ifndef NOEND
       if :: kind[pos] == END -> goto done :: else -> skip fi;
#endif
       pos++ }
  :: atomic { pos < S && kind[pos] == EMPTY -> break }
  :: atomic { pos >= S -> goto done }
  od;
  atomic { create(pos, TAKEOVER, ok); if :: !ok -> goto done :: else -> pos++ fi }
#ifndef NOBASE
  atomic { if :: !first_base -> goto done :: else -> skip fi }   /* LIST base/ after the takeover */
#endif
  assert(!was_removed[pos - 1]);
  append_to_first(pos, ok);
done: skip }

proctype ender(byte from) {
  byte pos = from, last, i; bit ok;
  do
  :: atomic { pos < S -> create(pos, END, ok);
       if :: kind[pos] == END -> if :: end_slot == NONE -> end_slot = pos :: else -> skip fi; break
          :: else -> pos++ fi }
  :: atomic { pos >= S -> goto done }
  od;
#ifdef NOLIMIT
  last = S - 1;
#else
  last = pos;
#endif
  atomic { first_base = 0; assert(second_base == NONE || second_base > last) }
  do
  :: atomic { i <= last -> if :: kind[i] == DATA -> assert(!owed[i]); kind[i] = EMPTY; was_removed[i] = 1
                              :: else -> skip fi; i++ }
  :: atomic { i > last -> break }
  od;
done: skip }

proctype second_lake() {
  byte pos = S; bit ok;
  !first_base;
  atomic { do :: pos > 0 && kind[pos - 1] != END -> pos-- :: else -> break od; second_base = pos }
  atomic { if :: pos >= S -> goto done :: else -> create(pos, TAKEOVER, ok); assert(ok); pos++ fi }
  do
  :: atomic { pos < S -> create(pos, DATA, ok); assert(ok); owed[pos] = 1; pos++ }
  :: break
  od;
done: skip }

/* The server that drops the lake takes it over first. */
init {
  byte pos = 1; bit ok;
  kind[0] = TAKEOVER;
  atomic { run resumed_writer(); run deposed_server(); run second_lake() }
  do
  :: atomic { pos < S -> create(pos, TAKEOVER, ok); pos++; if :: ok -> break :: else -> skip fi }
  :: atomic { pos >= S -> goto done }
  od;
  atomic { run ender(pos); run ender(pos) }
done: skip }
