package dev.sluice.config.read.check;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.pem.SslFileProblem;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.DiagnosticCollector.Effect;
import dev.sluice.config.text.TextSpan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the top-level {@code SSL} block, collects their values, and builds the
 * {@link ClientCertificate} that checks with TLS use. Building also reports problems with the
 * certificate and key files.
 */
public final class SslBlockBuilder extends BlockValues {
  public static final KeywordTable<SslBlockBuilder> TABLE = KeywordTable.named("SSL");

  private static final Setting<String> PASSWORD =
      TABLE
          .value("password", ValueTypes.text("PASSWORD"))
          .secret(Secrecy.VALUE)
          .meaning("Password of the key.");

  private static final Setting<String> CA =
      TABLE.value("ca", ValueTypes.text("FILE")).meaning("CA certificates, for verify.");

  private static final Setting<String> CERTIFICATE =
      TABLE
          .value("certificate", ValueTypes.text("FILE"))
          .meaning("The client certificate and its intermediates.");

  private static final Setting<String> KEY =
      TABLE
          .value("key", ValueTypes.text("FILE"))
          .defaultText("the certificate file")
          .meaning("PEM file with the private key of the client certificate.");

  public SslBlockBuilder(TextSpan at) {
    super(null, at);
  }

  public ClientCertificate build(ParseContext context) {
    var built = new ClientCertificate(find(PASSWORD), find(CA), find(CERTIFICATE), find(KEY));
    for (SslFileProblem p : context.environment().findSslProblems(built)) {
      // keepalived notices such a problem only when it starts checking, and then terminates all of
      // its checks.
      context
          .diagnostics()
          .add(
              p.severity(),
              Effect.NONE,
              p.code(),
              lineOf(p.file()),
              p.message(),
              p.consequence(),
              p.remedy());
    }
    return built;
  }

  /** Returns the location of the line that names the file, or else the location of the block. */
  private @Nullable TextSpan lineOf(String file) {
    for (Setting<String> row : List.of(CERTIFICATE, CA, KEY)) {
      if (file.equals(find(row))) {
        return valueAt(row);
      }
    }
    return at;
  }
}
