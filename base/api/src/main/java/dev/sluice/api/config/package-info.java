/**
 * The requests and responses about the configuration of a running daemon. They cover reloading,
 * applying and rolling back a file, showing the active configuration, and comparing it with a file
 * or with the other directors.
 */
@NullMarked
package dev.sluice.api.config;

import org.jspecify.annotations.NullMarked;
