/** The starter for Spring Boot. Its guide is docs/spring-boot.md. */
@NullMarked
package io.ringdaemon.spring;

import org.jspecify.annotations.NullMarked;
