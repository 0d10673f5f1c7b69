@import io.ringdaemon.web.page.HealthPage
@import io.ringdaemon.web.page.SilenceForm
@param HealthPage page
@template.layout(frame = page.frame(), content = @`
<div class="title"><h1>Health</h1><p>Everything this node checks. The <a href="${"/docs/runbooks.md"}">runbooks</a> say what to do.</p></div>
<section class="verdict ${page.worst().level().style()}" data-key="verdict" aria-label="Health">
@template.headline(finding = page.worst())
@template.advice(finding = page.worst())
@if(!page.consequences().isEmpty())@template.problems(problems = page.consequences(), whole = true)@endif
@if(page.wrong() > 1)<p>${page.wrong()} problems found. This is the most serious one.</p>@endif
@if(!page.silence().isEmpty())<div class="act">@template.silenceButton(href = page.silence(), finding = page.worst())<span>Mutes this problem on all hosts for a while.</span></div>@endif
</section>
<div data-key="parts">
@for(var part : page.parts())
<section data-key="${part.name()}">
<h2><a href="${part.href()}"><bdi>${part.name()}</bdi></a></h2>
<ul class="findings">
@for(var finding : part.findings())
@template.finding(finding = finding, details = finding.details().href(), silence = SilenceForm.href(finding, part.owner()))
@endfor
</ul>
</section>
@endfor
</div>
`)
