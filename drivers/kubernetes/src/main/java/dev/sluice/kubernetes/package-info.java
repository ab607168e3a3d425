/**
 * The plugin that connects to a Kubernetes API server with the fabric8 client. {@link Fabric8Api}
 * is its entry point. The plugin only transfers objects; addresses are allocated and virtual
 * servers are built in {@code dev.sluice.discovery.kubernetes}.
 */
@NullMarked
package dev.sluice.kubernetes;

import org.jspecify.annotations.NullMarked;
