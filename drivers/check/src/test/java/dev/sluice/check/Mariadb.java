package dev.sluice.check;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The command lines of a MariaDB server that keeps all its files in one folder. */
final class Mariadb {
  private Mariadb() {}

  static String[] install(Path data) {
    return command("mariadb-install-db", data).toArray(String[]::new);
  }

  /** The server runs the statements of the folder's file {@code init} when it starts. */
  static String[] serve(Path data, String address, int port, String... options) {
    List<String> command = command("mariadbd", data);
    command.add("--socket=" + data.resolve("s"));
    command.add("--pid-file=" + data.resolve("pid"));
    command.add("--init-file=" + data.resolve("init"));
    command.add("--bind-address=" + address);
    command.add("--port=" + port);
    command.addAll(List.of(options));
    return command.toArray(String[]::new);
  }

  private static List<String> command(String program, Path data) {
    // A starting server deletes every temporary table in its tmpdir, also those of other servers.
    return new ArrayList<>(
        List.of(program, "--no-defaults", "--user=mysql", "--datadir=" + data, "--tmpdir=" + data));
  }
}
