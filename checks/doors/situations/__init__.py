"""The table's rows. Importing a module adds its rows, in this order."""

from . import privacy, folders, handlers, ids, invites, names, many_files, retirement  # noqa: F401
from . import request_codes, call_codes, group_codes, file_codes, other_codes  # noqa: F401
from .codes import check_complete as check_complete
