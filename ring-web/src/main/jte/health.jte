@import io.ringdaemon.web.page.HealthPage
@param HealthPage page
@template.layout(frame = page.frame(), content = @`
<div class="title"><h1>Health</h1><p>Everything this node checks. The <a href="${"/docs/runbooks.md"}">runbooks</a> say what to do.</p></div>
<section class="verdict ${page.worst().level().style()}" data-live="verdict" aria-label="Health">
<p class="what"><span class="sign" aria-hidden="true">${page.worst().level().sign()}</span> <span class="vh">${page.worst().level().word()}: </span>${page.worst().what()}</p>
@if(!page.worst().effect().isEmpty() || !page.worst().action().isEmpty())
<p>${page.worst().effect()} ${page.worst().action()} <a href="${page.worst().code().runbook()}"><code>${page.worst().code().word()}</code></a></p>
@endif
@if(!page.consequences().isEmpty())@template.problems(problems = page.consequences(), whole = true)@endif
@if(page.wrong() > 1)<p>${page.wrong()} problems found. This is the most serious one.</p>@endif
</section>
<div data-live="parts">
@for(var part : page.parts())
<section>
<h2><a href="${part.href()}"><bdi>${part.name()}</bdi></a></h2>
<ul class="findings">
@for(var finding : part.findings())
@template.finding(finding = finding, details = finding.details().href())
@endfor
</ul>
</section>
@endfor
</div>
`)
