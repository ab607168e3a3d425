package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.TrustedPath;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no other user can write to a runtime directory, before the daemon or a command uses
 * it. The directory holds the control socket and the daemon's state, so anybody with write access
 * could respond to commands in the daemon's name, and mislead the next daemon about the previous
 * one.
 */
public final class RuntimeDirCheck {
  private RuntimeDirCheck() {}

  /**
   * Like {@link #rejectionReason}, but also accepts a directory that root has given to the daemon's
   * user. Only root can have done that, if nobody else may write to the directory above it.
   */
  public static @Nullable String rejectionReasonForCommand(RuntimeDir runtime) {
    String reason = rejectionReason(runtime);
    if (reason == null || UnixAccounts.effectiveUid() != 0) {
      return reason;
    }
    try {
      var _ = TrustedPath.of(runtime.directory().resolveSibling(""));
    } catch (IOException _) {
      return reason;
    }
    try (var _ = DaemonUser.owning(runtime.directory())) {
      return rejectionReason(runtime);
    }
  }

  /**
   * Lets root use the files of a daemon with the rights of that daemon. With the default directory,
   * any other user than the confined service's has always relied on root's rights, and keeps them.
   */
  public static DaemonUser actAsDaemon(RuntimeDir runtime) {
    return runtime.isExplicit()
        ? DaemonUser.owning(runtime.directory())
        : DaemonUser.at(runtime.state());
  }

  /**
   * Returns the reason why a directory must not be used, with the fix, or null if only root and the
   * calling user can write to it. The default directory is not checked, because root creates it.
   */
  public static @Nullable String rejectionReason(RuntimeDir runtime) {
    if (!runtime.isExplicit()) {
      return null;
    }
    try {
      var _ = TrustedPath.of(runtime.directory());
      return null;
    } catch (TrustedPath.ForeignPathException e) {
      return "the runtime directory "
          + runtime.directory()
          + " is not used: "
          + e.getMessage()
          + "; use --runtime-dir with a directory that only you and root can write to, or run sluice as the directory's owner";
    } catch (IOException e) {
      return null; // The code that uses the directory will report the error.
    }
  }
}
