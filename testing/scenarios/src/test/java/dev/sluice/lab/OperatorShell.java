package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * Root's shell on the directors of a lab, for commands that an operator pastes. What a command
 * writes to {@code /etc} is discarded when it ends.
 *
 * <p>A lab has no systemd and no accounts, so two programs have stand-ins: {@code ssh} enters the
 * namespace of a host, and {@code systemctl enable --now} runs the ExecStart lines of a unit.
 */
final class OperatorShell {
  private static final String SSH =
      """
      #!/bin/sh -e
      namespace=$(cat "${0%/*}/$1")
      shift
      exec nsenter --net="$namespace" sh -c "$*"
      """;

  private static final String SYSTEMCTL =
      """
      #!/bin/sh -e
      case "$*" in
        "enable --now sluice") touch "$START_REQUEST" ;;
        "enable --now "*.service)
          test -f "/etc/systemd/system/$3"
          sed -n 's/^ExecStart=//p' "/etc/systemd/system/$3" | sh -e ;;
        *) echo "the lab does not simulate: systemctl $*" >&2; exit 1 ;;
      esac
      """;

  private static final String WITH_PRIVATE_ETC =
      """
      mount -t tmpfs none "$0"
      mkdir -p "$0/upper/systemd/system" "$0/upper/sysctl.d" "$0/work"
      mount -t overlay -o "lowerdir=/etc,upperdir=$0/upper,workdir=$0/work" none /etc
      exec bash -o pipefail -c "$1"
      """;

  private final Path programs;
  private final Path scratch;

  OperatorShell(Lab lab) {
    programs = lab.folder("programs");
    scratch = lab.folder("scratch");
    write("ssh", SSH);
    write("systemctl", SYSTEMCTL);
  }

  /** Lets {@code ssh ADDRESS} reach a host. */
  void allowLogin(String address, LabHost host) {
    write(address, host.namespaceFile().toString());
  }

  /** Runs a command line on a director. If it starts the unit sluice, the daemon is started. */
  ExternalCommand.Result run(LabDirector director, String commandLine) {
    Path startRequest = director.configurationFile().resolveSibling("start-requested");
    List<String> command =
        List.of(
            "env",
            "PATH=%s:%s:%s"
                .formatted(programs, Requirements.launcher().getParent(), System.getenv("PATH")),
            "SLUICE_RUNTIME_DIR=" + director.runtimeDirectory(),
            "START_REQUEST=" + startRequest,
            "unshare",
            "--mount",
            "sh",
            "-ec",
            WITH_PRIVATE_ETC,
            scratch.toString(),
            commandLine);
    ExternalCommand.Result result =
        ExternalCommand.run(director.host().inside(command), "", Lab.AWAIT_TIMEOUT);
    if (startRequest.toFile().delete()) {
      director.start();
    }
    return result;
  }

  private void write(String name, String text) {
    try {
      Files.setPosixFilePermissions(
          Files.writeString(programs.resolve(name), text),
          PosixFilePermissions.fromString("rwx------"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
