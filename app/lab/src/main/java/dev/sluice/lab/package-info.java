/** Test networks on one machine, built from network namespaces. */
@NullMarked
package dev.sluice.lab;

import org.jspecify.annotations.NullMarked;
