@import io.ringdaemon.web.page.ConfigPage
@param ConfigPage page
@template.layout(frame = page.frame(), content = @`
<h1>Configuration</h1>
<p>The configuration in use. Secrets are hidden. At this address, <code>curl</code> gets it as YAML.</p>
<section aria-labelledby="difference-title">
<h2 id="difference-title">Changed from defaults</h2>
@if(page.difference().isBlank() || page.difference().strip().equals("{}"))
<p>Nothing. All options have their defaults.</p>
@else
<pre class="text" tabindex="0" role="region" aria-label="Changed options">${page.difference()}</pre>
@endif
</section>
<details id="whole">
<summary>Full configuration</summary>
<pre class="text" tabindex="0" role="region" aria-label="Full configuration">${page.whole()}</pre>
</details>
<details id="defaults">
<summary>Defaults</summary>
<pre class="text" tabindex="0" role="region" aria-label="Defaults">${page.defaults()}</pre>
</details>
`)
