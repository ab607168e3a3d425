/**
 * Services of type LoadBalancer: what the cluster says, which addresses they get, and the virtual
 * servers that follow. The client of the API is the plugin {@code kubernetes}.
 */
@NullMarked
package dev.sluice.discovery.kubernetes;

import org.jspecify.annotations.NullMarked;
