// Sends statements to both servers, each in one session.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

using Statements = std::vector<std::string_view>;

// What a server says to each of the statements.
std::vector<std::string> Answers(uint16_t port, const Statements& statements);

void ExpectSame(const Statements& statements);

}  // namespace varve
