#include "server/replies.h"

#include "base/strings.h"
#include "base/text.h"

namespace varve {
namespace {

void AppendField(char code, std::string_view value, MessageWriter* message) {
  if (!value.empty()) {
    message->Byte(code).Text(value);
  }
}

}  // namespace

void AppendError(std::string_view severity, const sql::SqlError& error, std::string* out) {
  MessageWriter message(out);
  message.Begin('E');
  AppendField('S', severity, &message);
  AppendField('V', severity, &message);
  AppendField('C', error.state, &message);
  // Clients may rely on the message being there.
  AppendField('M', error.message.empty() ? "unknown error" : error.message, &message);
  AppendField('D', error.detail, &message);
  AppendField('H', error.hint, &message);
  if (error.position > 0) {
    AppendField('P', StrCat(error.position), &message);
  }
  AppendField('W', error.context, &message);
  AppendField('s', error.schema, &message);
  AppendField('t', error.table, &message);
  AppendField('c', error.column, &message);
  AppendField('n', error.constraint, &message);
  AppendField('R', error.routine, &message);
  message.Byte('\0').End();
}

void AppendNotice(std::string_view severity, std::string_view state, std::string_view text,
                  std::string* out) {
  MessageWriter message(out);
  message.Begin('N');
  AppendField('S', severity, &message);
  AppendField('V', severity, &message);
  AppendField('C', state.empty() ? protocol_state::kSuccessfulCompletion : state, &message);
  AppendField('M', text, &message);
  message.Byte('\0').End();
}

void AppendParameterStatus(std::string_view name, std::string_view value, std::string* out) {
  MessageWriter(out).Begin('S').Text(name).Text(value).End();
}

void AppendReadyForQuery(sql::TransactionStatus status, std::string* out) {
  MessageWriter(out).Begin('Z').Byte(static_cast<char>(status)).End();
}

void AppendCommandComplete(std::string_view tag, std::string* out) {
  MessageWriter(out).Begin('C').Text(tag).End();
}

void AppendNotification(int32_t process, std::string_view channel, std::string_view payload,
                        std::string* out) {
  MessageWriter(out).Begin('A').Int32(process).Text(channel).Text(payload).End();
}

absl::Status CheckEncoding(std::string_view text) {
  if (IsValidUtf8(text)) {
    return absl::OkStatus();
  }
  // The length that the first byte of a character announces.
  const auto length_of = [](char first) -> size_t {
    const auto byte = static_cast<uint8_t>(first);
    return byte >= 0xf8 ? 1 : byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
  };
  while (IsValidUtf8(text.substr(0, length_of(text[0])))) {
    text.remove_prefix(length_of(text[0]));
  }
  std::string bytes;
  for (const char byte : text.substr(0, length_of(text[0]))) {
    StrAppend(&bytes, " 0x", absl::Hex(static_cast<uint8_t>(byte), absl::kZeroPad2));
  }
  return sql::MakeError(sql::sqlstate::kCharacterNotInRepertoire,
                        StrCat("invalid byte sequence for encoding \"UTF8\":", bytes));
}

sql::WireFormat FormatOf(std::span<const sql::WireFormat> formats, size_t column) {
  if (formats.empty()) {
    return sql::WireFormat::kText;
  }
  return formats[formats.size() == 1 ? 0 : column];
}

void AppendRowDescription(std::span<const sql::ResultColumn> columns,
                          std::span<const sql::WireFormat> formats, std::string* out) {
  MessageWriter message(out);
  message.Begin('T').Int16(static_cast<int16_t>(columns.size()));
  for (size_t i = 0; i < columns.size(); ++i) {
    const sql::ResultColumn& column = columns[i];
    const sql::PgTypeInfo* const type = sql::FindPgType(column.type.oid);
    message.Text(column.name)
        .Int32(static_cast<int32_t>(column.table))
        .Int16(column.attribute)
        .Int32(static_cast<int32_t>(column.type.oid))
        .Int16(type == nullptr ? int16_t{-1} : type->length)
        .Int32(column.type.modifier)
        .Int16(static_cast<int16_t>(FormatOf(formats, i)));
  }
  message.End();
}

void AppendParameterDescription(std::span<const sql::Oid> types, std::string* out) {
  MessageWriter message(out);
  message.Begin('t').Int16(static_cast<int16_t>(types.size()));
  for (const sql::Oid type : types) {
    message.Int32(static_cast<int32_t>(type));
  }
  message.End();
}

void AppendCopyResponse(char type, bool is_binary, size_t columns, std::string* out) {
  const auto format = is_binary ? sql::WireFormat::kBinary : sql::WireFormat::kText;
  MessageWriter message(out);
  message.Begin(type).Byte(static_cast<char>(format)).Int16(static_cast<int16_t>(columns));
  for (size_t i = 0; i < columns; ++i) {
    message.Int16(static_cast<int16_t>(format));
  }
  message.End();
}

}  // namespace varve
