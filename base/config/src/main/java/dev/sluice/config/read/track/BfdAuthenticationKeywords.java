package dev.sluice.config.read.track;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.track.BfdInstance.Authentication;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.LosslessUtf8;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares and validates {@code auth_type} and {@code auth_pass} of a {@code bfd_instance}, and
 * builds the BFD session's authentication settings from them.
 */
final class BfdAuthenticationKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<Authentication.Type> BFD_AUTH_TYPE =
      KEYWORDS
          .value(
              "auth_type",
              ValueTypes.oneOf(
                  Map.of(
                      "simple", Authentication.Type.SIMPLE,
                      "md5", Authentication.Type.MD5,
                      "meticulous_md5", Authentication.Type.METICULOUS_MD5,
                      "sha1", Authentication.Type.SHA1,
                      "meticulous_sha1", Authentication.Type.METICULOUS_SHA1)))
          .since("sluice")
          .meaning(
              "The authentication type, which must match the other end; simple sends the"
                  + " password in clear text. Needs auth_pass.");

  private static final Setting<Key> BFD_AUTH_PASS =
      KEYWORDS
          .value(
              "auth_pass",
              ValueTypes.withExamples(
                  ValueTypes.text("PASSWORD"),
                  List.of("s3cret", "s3cret 0", "s3cret 255"),
                  List.of("s3cret 256", "s3cret x")),
              BfdAuthenticationKeywords::password)
          .since("sluice")
          .withSyntax("PASSWORD [KEY_ID]")
          .secret(Secrecy.VALUE)
          .meaning(
              "The session's password; the ID defaults to 1. At most 16 bytes, or 20 with SHA1."
                  + " To rotate it, give several lines: the first is sent, and all are accepted.");

  private record Key(Authentication.Key key, TextSpan at) {}

  private BfdAuthenticationKeywords() {}

  private static @Nullable Key password(ParsedValues b, String password, LineArguments args) {
    int id = 1;
    ConfigToken word = args.poll();
    if (word != null) {
      if (!word.text().matches("\\d{1,3}") || Integer.parseInt(word.text()) > 255) {
        args.invalid(word, "key-id", "the key ID is not within 0..255", "auth_pass PASSWORD 1");
        return null;
      }
      id = Integer.parseInt(word.text());
    }
    return new Key(new Authentication.Key(id, password), args.line());
  }

  /**
   * Returns true if the block has neither keyword, or has both with valid passwords and distinct
   * key IDs. Otherwise reports an error.
   */
  static boolean validate(BlockValues b, DiagnosticCollector diagnostics) {
    String session = b.name;
    Authentication.Type kind = b.find(BFD_AUTH_TYPE);
    List<Key> keys = b.all(BFD_AUTH_PASS);
    if (kind == null && keys.isEmpty()) {
      return true;
    }
    if (kind == null || keys.isEmpty()) {
      report(
          diagnostics,
          kind == null ? keys.getFirst().at() : b.lineAt(BFD_AUTH_TYPE),
          session,
          kind == null ? "auth_pass without auth_type" : "auth_type without auth_pass",
          kind == null ? "auth_type sha1" : "auth_pass PASSWORD");
      return false;
    }
    for (int i = 0; i < keys.size(); i++) {
      Key key = keys.get(i);
      int length = LosslessUtf8.bytes(key.key().password()).length;
      if (length == 0 || length > kind.maxPasswordBytes()) {
        report(
            diagnostics,
            key.at(),
            session,
            "the password has %d bytes, not 1 to %d".formatted(length, kind.maxPasswordBytes()),
            "");
        return false;
      }
      int id = key.key().id();
      if (keys.subList(0, i).stream().anyMatch(other -> other.key().id() == id)) {
        report(
            diagnostics,
            key.at(),
            session,
            "key " + id + " is given twice",
            "auth_pass PASSWORD KEY_ID");
        return false;
      }
    }
    return true;
  }

  private static void report(
      DiagnosticCollector diagnostics,
      @Nullable TextSpan at,
      String session,
      String message,
      String remedy) {
    diagnostics.error(
        at, "authentication", message, "bfd_instance " + session + " is left out", remedy);
  }

  /**
   * Builds the settings, or returns null if the session has no authentication. Call this only if
   * {@link #validate} has returned true.
   */
  static @Nullable Authentication build(ParsedValues b) {
    return b.has(BFD_AUTH_TYPE)
        ? new Authentication(
            b.get(BFD_AUTH_TYPE), b.all(BFD_AUTH_PASS).stream().map(Key::key).toList())
        : null;
  }
}
