package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.TrustedPath;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Checks the owner of a runtime directory. Anybody who may write there can answer commands in the
 * daemon's name, and mislead the next daemon about the last one.
 */
public final class RuntimeOwner {
  private RuntimeOwner() {}

  /**
   * Why a directory must not be used, with the remedy; null: only root and the calling user can
   * write there. The default one is made by root.
   */
  public static @Nullable String objection(RuntimeDir runtime) {
    if (!runtime.asked()) {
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
      return null; // its user reports what is wrong with it
    }
  }
}
