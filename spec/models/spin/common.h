/* `check` defines PROPERTY as the one to test, or as `all`, and each switch as 0 or 1. */
mtype = { all };

#define must(property, condition) assert((condition) || (PROPERTY != property && PROPERTY != all))

/* A set is a byte with one bit for each member. */
#define only(member) (1 << (member))
#define has(set, member) (((set) & only(member)) != 0)
#define add(set, member) set = (set) | only(member)
#define remove(set, member) set = (set) & ~only(member)
