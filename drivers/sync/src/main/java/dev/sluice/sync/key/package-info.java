/**
 * The key that the directors of a cluster share, with which they authenticate each other.
 *
 * <p>{@code KeyRotation} creates the key file and rotates its key. {@code ClusterKeys} reads the
 * file, secures connections with mutually authenticated TLS 1.3, and derives the keys for other
 * purposes. The other classes implement the file format and the handshake.
 */
@NullMarked
package dev.sluice.sync.key;

import org.jspecify.annotations.NullMarked;
