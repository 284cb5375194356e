// The delete files that a client's transaction adds with a begin in the past: those of a repeated
// DELETE, and of a flush of inlined deletes. Two cases would change what older snapshots show, and
// are corrected before the commit:
//
// - The file begins before its data file, because it has taken over the snapshot numbers in a
//   restored delete file. It is made to begin with the data file.
// - A flush wrote it for a data file that has ended, and overlooked that file's delete file, which
//   has ended too. With two delete files, clients read a data file twice. So the inlined deletes
//   stay, and the old delete file loses its end, which makes the next flush merge the two.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// This costs a look-up for each such file, and a scan of its table's delete files if its data file
// has ended.
absl::Status CorrectBackdatedDeletes(RowTransaction* rows);

}  // namespace varve
