<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<module name="Checker">
  <property name="severity" value="error"/>
  <module name="TreeWalker">
    <!-- Who may import whom: the direction of modules and packages. Editing that file is a design decision. -->
    <module name="ImportControl">
      <property name="file" value="${config.dir}/import-control.xml"/>
    </module>
    <module name="AvoidStarImport"/>
    <module name="UnusedImports"/>
    <!-- Time, chance and threads come through World; only ring-daemon (and its NettyLoop) makes the real ones. -->
    <module name="RegexpSinglelineJava">
      <property name="format" value="System\.currentTimeMillis|Instant\.now\(\)|new Random\(|Thread\.sleep|ThreadLocalRandom"/>
      <property name="message" value="time and chance come through World (docs/dev/decisions.md)"/>
      <property name="ignoreComments" value="true"/>
    </module>
  </module>
</module>
