package dev.sluice.config.read.check;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.pem.SslProblem;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Diagnostics.Effect;
import dev.sluice.config.text.TextSpan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code SSL} while it is read, and its table. */
public final class SslBuilder extends BlockValues {
  public static final Block<SslBuilder> TABLE = Block.named("SSL");

  private static final Setting<String> PASSWORD =
      TABLE
          .value("password", Types.text("PASSWORD"))
          .secret(Secrecy.VALUE)
          .meaning("Password of the key.");

  private static final Setting<String> CA =
      TABLE.value("ca", Types.text("FILE")).meaning("CA certificates, for verify.");

  private static final Setting<String> CERTIFICATE =
      TABLE
          .value("certificate", Types.text("FILE"))
          .meaning("The client certificate and its intermediates.");

  private static final Setting<String> KEY =
      TABLE.value("key", Types.text("FILE")).standard("the certificate file").meaning("Its key.");

  public SslBuilder(TextSpan at) {
    super(null, at);
  }

  public ClientCertificate build(Context context) {
    var built = new ClientCertificate(find(PASSWORD), find(CA), find(CERTIFICATE), find(KEY));
    for (SslProblem p : context.environment().problems(built)) {
      // keepalived finds out when it begins to check, and then ends all of its checks.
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

  private @Nullable TextSpan lineOf(String file) {
    for (Setting<String> row : List.of(CERTIFICATE, CA, KEY)) {
      if (file.equals(find(row))) {
        return valueAt(row);
      }
    }
    return at;
  }
}
