// The tables of the conformance port. The runner expects large ones, and lowers them where a case needs that.
enum { TOM_LINKS = 15, TOM_CONTACTS = 128, TOM_SESSIONS = 128, TOM_OUTBOX = 256, TOM_PROOFS = 512, TOM_INBOX = 256 };
enum { TOM_OPENED = 1024, TOM_DELIVERED = 1024, TOM_BACKLOG = 1 << 18 };
