package dev.sluice.sync.key;

import java.io.IOException;

/**
 * Signals that the cluster's key file cannot be read, created or changed. The message is meant for
 * operators, and names the file, the cause and the fix.
 */
public final class KeyFileException extends IOException {
  private static final long serialVersionUID = 1L;

  KeyFileException(String message) {
    super(message);
  }
}
