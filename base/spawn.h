// Starts a child process of a server.
//
// Thread-safety: free functions.
#pragma once

#include <sys/types.h>

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

// Also after the file has been replaced by a newer one.
inline constexpr const char* kThisProgram = "/proc/self/exe";

struct SpawnOptions {
  const char* program = nullptr;
  char* const* arguments = nullptr;    // ends with a null pointer
  char* const* environment = nullptr;  // likewise
  int output = -1;                     // becomes its standard output
  std::optional<int> error;            // and its standard error; nullopt: this process's
};

// How the variables begin that say where libraries are.
inline constexpr auto kLibraryVariables =
    std::to_array<std::string_view>({"LD_LIBRARY_PATH=", "VARVE_DUCKDB_LIBRARY="});

// Adds the variables of this process that begin so.
void KeepVariables(std::span<const std::string_view> beginnings, std::vector<std::string>* kept);
// For SpawnOptions.
std::vector<char*> PointersTo(std::vector<std::string>* words);

// The child leads a process group, has no input and no other open file, and does not block the
// signals that a server blocks. Returns an errno.
int SpawnProcess(const SpawnOptions& options, pid_t* process);

}  // namespace varve
