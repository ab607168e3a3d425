/** The key that the directors of a cluster share: its file, and TLS connections that prove it. */
@NullMarked
package dev.sluice.sync.key;

import org.jspecify.annotations.NullMarked;
